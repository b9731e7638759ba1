package dev.handofffence.handoff;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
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
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Tests deadlocks during cancellation. A handoff locks the job first and the application's data
 * second. An application that locks its data and then cancels the job takes the same locks in the
 * opposite order.
 */
class CancelDeadlockTest {

  private static final WorkContract<String, String> CHARGE =
      Application.contract(ProviderSafety.MANUAL_RESOLUTION);
  private static final String LOCK_APPLICATION_DATA = "SELECT pg_advisory_xact_lock(17)";

  @AutoClose private final Application application = new Application();
  private final DurableDatabase database = application.store.database;

  @Test
  void deadlockWithAHandoff_doesNotLoseTheCancellation() throws Exception {
    // PostgreSQL checks for a deadlock only once per lock wait, so a session misses a deadlock that
    // forms after its check. To simulate that, a long deadlock_timeout keeps the handoff's session
    // from checking.
    database.execute("ALTER DATABASE " + database.name() + " SET deadlock_timeout = '1h'");
    WorkQueue queue =
        WorkQueue.builder(DSL.using(database.runtime(), SQLDialect.POSTGRES))
            .handoffLockTimeout(Duration.ofMinutes(5))
            .handoffStatementTimeout(Duration.ofMinutes(6))
            .build();
    queue.enqueueAndCommit(CHARGE.request("order-17", "a note"));
    var executor =
        Application.definition(
            CHARGE,
            work ->
                work.handOff(tx -> tx.fetch(LOCK_APPLICATION_DATA).isNotEmpty())
                    .thenSend(application::succeed));
    try (CallerSession caller = deadlockVictim()) {
      int backend = caller.backend();
      caller.execute(LOCK_APPLICATION_DATA);
      var run =
          Background.start(
              () -> application.worker(queue, executor).runOnce(1, Duration.ofMinutes(5)));
      Waits.untilBlockedBy(database, backend);

      var cancel = Background.start(() -> queue.in(caller.connection()).cancel(CHARGE, "order-17"));
      // Wait until cancel() has tried to lock the job several times. Each try shows up as a new
      // value of pg_locks.waitstart.
      Set<String> lockWaits = new HashSet<>();
      Awaitility.await()
          .atMost(Duration.ofMinutes(5))
          .until(() -> {
            lockWaits.add(
                database.queryValue(
                    "SELECT coalesce(max(waitstart)::text, '') FROM pg_locks WHERE pid = "
                        + backend));
            return lockWaits.size() > 3 || cancel.isDone();
          });
      // Cancel the handoff's blocked statement, as its lock timeout eventually would.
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
    WorkQueue queue = WorkQueue.of(DSL.using(database.runtime(), SQLDialect.POSTGRES));
    queue.enqueueAndCommit(CHARGE.request("order-17", "a note"));
    try (CallerSession caller = deadlockVictim();
        CallerSession other = CallerSession.open(database.superuser())) {
      caller.execute(LOCK_APPLICATION_DATA);
      other.execute("SET deadlock_timeout = '1h'");
      queue.in(other.connection()).cancel(CHARGE, "order-17");
      var blocked = Background.start(() -> other.queryValue(LOCK_APPLICATION_DATA));
      Waits.untilBlockedBy(database, caller.backend());

      assertThatThrownBy(() -> queue.in(caller.connection()).cancel(CHARGE, "order-17"))
          .hasMessageContaining("40P01");
      caller.connection().rollback();
      blocked.result();
    }
  }

  /**
   * Opens a session with a short deadlock timeout, so that PostgreSQL resolves a deadlock by
   * aborting this session's statement.
   */
  private CallerSession deadlockVictim() throws SQLException {
    CallerSession session = CallerSession.open(database.superuser());
    session.execute("SET deadlock_timeout = '200ms'; SET ROLE " + DurableDatabase.RUNTIME);
    return session;
  }
}
