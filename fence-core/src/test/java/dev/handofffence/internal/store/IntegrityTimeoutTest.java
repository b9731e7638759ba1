package dev.handofffence.internal.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.DurableDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Test;

class IntegrityTimeoutTest {

  /** Only PostgreSQL 17 and newer have the second setting. */
  private static final String TIMEOUTS =
      " from pg_settings where name in ('statement_timeout', 'transaction_timeout')";

  @Test
  void fullScan_liftsTheTimeoutsForItsTransaction() throws SQLException {
    try (DurableDatabase database = DurableDatabase.fresh();
        Connection connection = database.owner().getConnection()) {
      DSLContext db = DSL.using(connection, SQLDialect.POSTGRES);
      db.fetch("select set_config(name, '60s', false)" + TIMEOUTS);
      connection.setAutoCommit(false);

      IntegritySql.fullScan(connection);

      assertThat(timeouts(db)).containsOnly("0");
      connection.commit();
      assertThat(timeouts(db)).containsOnly("60000");
    }
  }

  private static List<String> timeouts(DSLContext db) {
    return db.fetch("select setting" + TIMEOUTS).getValues(0, String.class);
  }
}
