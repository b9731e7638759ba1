package dev.handofffence.enqueue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.Pool;
import dev.handofffence.fixture.Store;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.FutureTask;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** Tests that a call which an interrupt ends does not blame the database, and the reverse. */
class InterruptedCallerTest {

  @AutoClose private final Store store = new Store();
  private final WorkContract<String, String> contract =
      Store.testContract(ProviderSafety.PROVIDER_KEYED);

  @Test
  void closedSocketOfAVirtualThread_isReportedAsAnInterrupt() throws Exception {
    try (Pool pool = Pool.open(Pool.Kind.HIKARI, store.database, 1)) {
      WorkQueue queue = store.queue(pool.source());
      queue.enqueueAndCommit(Store.request(contract));
      try (Connection tx = pool.source().getConnection();
          Connection blocker = store.database.superuser().getConnection();
          var lock = blocker.createStatement()) {
        blocker.setAutoCommit(false);
        lock.execute("LOCK durable.work"); // only a read that must wait notices the interrupt
        tx.setAutoCommit(false);

        assertNamesTheInterrupt(
            whileInterrupted(
                Thread.ofVirtual(), () -> queue.in(tx).enqueue(Store.request(contract))));
        blocker.rollback();
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void endedWaitForAConnection_isReportedAsAnInterrupt(Pool.Kind kind) throws Exception {
    try (Pool pool = Pool.open(kind, store.database, 1);
        Connection _ = pool.source().getConnection()) {
      WorkQueue queue = store.queue(pool.source());

      assertNamesTheInterrupt(
          whileInterrupted(Thread.ofPlatform(), () -> queue.find(contract, "a")));
    }
  }

  @Test
  void outageOnAnInterruptedPlatformThread_isReportedAsAnOutage() throws Exception {
    WorkQueue queue =
        store.queue(
            new DelegatingDataSource(store.runtime()) {
              @Override
              public Connection getConnection() throws SQLException {
                throw new SQLException("refused", "08001");
              }
            });

    assertThat(whileInterrupted(Thread.ofPlatform(), () -> queue.find(contract, "a")))
        .hasMessageContainingAll("SQLSTATE 08001", "Check the JDBC URL");
  }

  private static void assertNamesTheInterrupt(Throwable failure) {
    assertThat(failure)
        .hasMessageContaining("the thread was interrupted")
        .hasMessageNotContainingAny("JDBC URL", "exhausted");
  }

  private static Throwable whileInterrupted(Thread.Builder threads, ThrowingCallable call)
      throws Exception {
    var task =
        new FutureTask<>(() -> {
          Thread.currentThread().interrupt();
          return catchThrowable(call);
        });
    threads.start(task);
    return task.get();
  }
}
