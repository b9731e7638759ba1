package dev.handofffence.jta;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import jakarta.transaction.Status;
import jakarta.transaction.TransactionManager;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import org.jooq.SQLDialect;
import org.jooq.conf.Settings;
import org.jooq.impl.DSL;
import org.jooq.tools.jdbc.MockConnection;
import org.jooq.tools.jdbc.MockResult;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Tests the statuses that a real transaction manager shows only briefly, or after a timeout. */
class JtaTransactionsTest {

  @ParameterizedTest
  @ValueSource(ints = {Status.STATUS_NO_TRANSACTION, Status.STATUS_COMMITTED})
  void absentOrCommittedTransaction_isNotJoined(int status) {
    assertTrue(runnerWith(status).current().isEmpty());
  }

  @Test
  void withoutAJtaTransaction_theManagerIsBypassed() throws SQLException {
    Connection own = new MockConnection(query -> new MockResult[0]);

    assertTrue(runnerWith(Status.STATUS_NO_TRANSACTION).isBypassedBy(own));
  }

  @Test
  void transaction_hasTheApplicationsSettings() {
    assertEquals(
        7,
        runnerWith(Status.STATUS_MARKED_ROLLBACK).current().orElseThrow().settings().getMaxRows());
  }

  @Test
  void transactionMarkedForRollback_isJoined() {
    assertTrue(runnerWith(Status.STATUS_MARKED_ROLLBACK).current().isPresent());
  }

  @ParameterizedTest
  @ValueSource(
      ints = {
        Status.STATUS_ROLLING_BACK,
        Status.STATUS_ROLLEDBACK,
        Status.STATUS_PREPARING,
        Status.STATUS_PREPARED,
        Status.STATUS_COMMITTING,
        Status.STATUS_UNKNOWN
      })
  void transactionThatCannotBeJoined_isNotTakenForNone(int status) {
    FenceException e = assertThrows(FenceException.class, runnerWith(status)::current);

    assertEquals(Problem.TRANSACTION_REQUIRED, e.problem());
  }

  private static JtaTransactions runnerWith(int status) {
    Object manager =
        Proxy.newProxyInstance(
            TransactionManager.class.getClassLoader(),
            new Class<?>[] {TransactionManager.class},
            (proxy, method, arguments) -> status);
    return JtaTransactions.of(
        (TransactionManager) manager,
        DSL.using(new PGSimpleDataSource(), SQLDialect.POSTGRES, new Settings().withMaxRows(7)));
  }
}
