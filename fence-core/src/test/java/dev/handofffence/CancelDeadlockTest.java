package dev.handofffence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.fixture.Application;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Waits;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** An application that locks its own row and then cancels the job reverses the lock order. */
class CancelDeadlockTest {

  private static final WorkContract<String, String> CHARGE =
      Application.contract(ProviderSafety.MANUAL_RESOLUTION);
  private static final String LOCK_ORDER = "SELECT pg_advisory_xact_lock(17)";

  @AutoClose private final Application application = new Application();
  private final DurableDatabase database = application.store.database;

  @Test
  void deadlockWithAHandoff_doesNotLoseTheCancellation() throws Exception {
    // The handoff never detects the deadlock, as if its only check had run before the cycle formed.
    database.execute("ALTER DATABASE " + database.name() + " SET deadlock_timeout = '1h'");
    WorkQueue queue =
        WorkQueue.builder(database.runtime())
            .handoffLockTimeout(Duration.ofMinutes(5))
            .handoffStatementTimeout(Duration.ofMinutes(6))
            .build();
    queue.enqueueAndCommit(CHARGE.request("order-17", "a note"));
    var executor =
        new Application.Executor<>(
            CHARGE,
            work ->
                work.handOff(tx -> tx.fetch(LOCK_ORDER).isNotEmpty()).thenSend(application::send));
    try (CallerSession caller = deadlockVictim()) {
      int backend = caller.backend();
      caller.execute(LOCK_ORDER);
      var run =
          Background.start(
              () -> application.worker(queue, executor).runOnce(1, Duration.ofMinutes(5)));
      Waits.untilBlockedBy(database, backend);

      var cancel = Background.start(() -> queue.in(caller.connection()).cancel(CHARGE, "order-17"));
      Set<String> lockWaits = new HashSet<>();
      Awaitility.await()
          .atMost(Duration.ofMinutes(5))
          .until(
              () -> {
                lockWaits.add(
                    database.queryValue(
                        "SELECT coalesce(max(waitstart)::text, '') FROM pg_locks WHERE pid = "
                            + backend));
                return lockWaits.size() > 3 || cancel.isDone();
              });
      // Stands in for the handoff's lock timeout.
      database.execute(
          "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE %d = ANY (pg_blocking_pids(pid))"
              .formatted(backend));
      cancel.result();
      caller.commit();
      run.result();
    }
    assertThat(application.sent).isEmpty();
    assertThat(queue.find(CHARGE, "order-17").orElseThrow().state()).isEqualTo(WorkState.CANCELED);
  }

  @Test
  void deadlockBetweenApplicationTransactions_isReported() throws Exception {
    WorkQueue queue = WorkQueue.of(database.runtime());
    queue.enqueueAndCommit(CHARGE.request("order-17", "a note"));
    try (CallerSession caller = deadlockVictim();
        CallerSession other = CallerSession.open(database.superuser())) {
      caller.execute(LOCK_ORDER);
      other.execute("SET deadlock_timeout = '1h'");
      queue.in(other.connection()).cancel(CHARGE, "order-17");
      var blocked = Background.start(() -> other.queryValue(LOCK_ORDER));
      Waits.untilBlockedBy(database, caller.backend());

      assertThatThrownBy(() -> queue.in(caller.connection()).cancel(CHARGE, "order-17"))
          .hasMessageContaining("40P01");
      caller.connection().rollback();
      blocked.result();
    }
  }

  private CallerSession deadlockVictim() throws SQLException {
    CallerSession session = CallerSession.open(database.superuser());
    session.execute("SET deadlock_timeout = '200ms'; SET ROLE " + DurableDatabase.RUNTIME);
    return session;
  }
}
