package dev.handofffence.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReusableDatabaseTest {

  private ReusableDatabase database = acquire();

  private static ReusableDatabase acquire() {
    return ReusableDatabase.acquire(
        "empty",
        superuser -> {},
        """
        CREATE TABLE note (id int GENERATED ALWAYS AS IDENTITY, body text);
        INSERT INTO note (body) VALUES ('it''s "first"')
        """);
  }

  @AfterEach
  void release() {
    database.release();
  }

  private void startNextTest() {
    database.release();
    database = acquire();
  }

  @Test
  void nextTest_seesTheInitialRowsAndSequences() {
    database.execute("DELETE FROM note; INSERT INTO note (body) VALUES ('left behind')");

    startNextTest();

    database.execute("INSERT INTO note (body) VALUES ('second')");
    assertThat(database.queryValue("SELECT string_agg(id || body, ' ' ORDER BY id) FROM note"))
        .isEqualTo("1it's \"first\" 2second");
  }

  @Test
  void nextTest_getsTheSessionWithoutItsState() throws SQLException {
    DataSource earlierPool = database.superuserPool();
    query(earlierPool, "SELECT set_config('lock_timeout', '7s', false), pg_advisory_lock(57)");

    startNextTest();

    assertThat(query(database.superuserPool(), "SHOW lock_timeout")).isEqualTo("0");
    assertThat(database.queryValue("SELECT pg_try_advisory_xact_lock(57)")).isEqualTo("t");
    assertThatThrownBy(earlierPool::getConnection).isInstanceOf(SQLException.class);
  }

  @Test
  void unchangedDatabase_isReused() {
    String name = database.name();

    startNextTest();

    assertThat(database.name().equals(name)).isEqualTo(ReusableDatabase.isReuseEnabled());
  }

  @Test
  void autovacuum_skipsOnlyTheTablesOfAReusedDatabase() {
    assertThat(database.queryValue("SHOW autovacuum")).isEqualTo("on");
    assertThat(database.queryValue("SELECT reloptions FROM pg_class WHERE relname = 'note'"))
        .isEqualTo(ReusableDatabase.isReuseEnabled() ? "{autovacuum_enabled=off}" : "null");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ALTER TABLE note ADD extra int",
        "GRANT SELECT (body) ON note TO PUBLIC",
        "REVOKE EXECUTE ON FUNCTION now() FROM PUBLIC",
        "ALTER DATABASE %s SET lock_timeout = '7s'",
        "ANALYZE note"
      })
  void changeThatCannotBeRestored_dropsTheDatabase(String change) {
    String name = database.name();
    database.execute(change.formatted(name));

    startNextTest();

    assertThat(database.name()).isNotEqualTo(name);
  }

  private static String query(DataSource source, String sql) throws SQLException {
    try (var connection = source.getConnection();
        var statement = connection.createStatement();
        var rows = statement.executeQuery(sql)) {
      rows.next();
      return rows.getString(1);
    }
  }
}
