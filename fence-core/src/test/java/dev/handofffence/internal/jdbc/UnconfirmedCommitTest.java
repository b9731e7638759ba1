package dev.handofffence.internal.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.InterceptedConnections;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.store.StoreSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.postgresql.util.PSQLWarning;
import org.postgresql.util.ServerErrorMessage;

/**
 * PostgreSQL reports success with a warning if the wait for a synchronous standby is canceled.
 * {@code SynchronousReplicationTest} gets that warning from a real server.
 */
class UnconfirmedCommitTest {

  @AutoClose private static final DurableDatabase DATABASE = DurableDatabase.create();

  @ParameterizedTest
  @CsvSource({"SyncRepWaitForLSN, 08007", "exec_stmt_raise, "})
  void canceledWaitForTheStandby_isALostResponse(String routine, @Nullable String sqlState)
      throws SQLException {
    var source = new InterceptedConnections(DATABASE.pool(DurableDatabase.RUNTIME));
    SQLWarning warnings = warning("exec_stmt_raise");
    warnings.setNextWarning(warning(routine));
    source.warn(warnings);

    try (Connection connection = source.getConnection()) {
      assertThat(failureOf(connection, c -> RoundTrip.query(c, StoreSql.READ))).isEqualTo(sqlState);
      assertThat(failureOf(connection, c -> OwnTransaction.run(c, tx -> true))).isEqualTo(sqlState);
    }
  }

  private static SQLWarning warning(String routine) {
    return new PSQLWarning(
        new ServerErrorMessage("SWARNING\0C01000\0Ma warning\0R" + routine + "\0"));
  }

  private static @Nullable String failureOf(Connection connection, SqlFunction<?> commit) {
    try {
      commit.apply(connection);
      return null;
    } catch (SQLException e) {
      return e.getSQLState();
    }
  }
}
