package dev.handofffence.comparison;

import com.github.kagkarlsson.scheduler.Scheduler;
import com.github.kagkarlsson.scheduler.task.Task;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import dev.handofffence.comparison.Result.Status;
import dev.handofffence.comparison.Scenario.Point;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/**
 * Three implementations of the payment job on db-scheduler, each with more safeguards than the
 * previous one.
 */
record DbSchedulerTasks(DSLContext db, ProviderClient provider) {

  private static final int MISSED_HEARTBEATS = 4;

  static Scheduler start(DataSource pool, ProviderClient provider, int threads) {
    var tasks = new DbSchedulerTasks(DSL.using(pool, SQLDialect.POSTGRES), provider);
    Scheduler scheduler =
        Scheduler.create(
                pool,
                tasks.task(Strategy.PLAIN, tasks::plain),
                tasks.task(Strategy.LEDGER, tasks::ledger),
                tasks.task(Strategy.LOOKUP, tasks::lookup))
            .threads(threads)
            .pollingInterval(Duration.ofMillis(250))
            .heartbeatInterval(WorkerMain.LEASE.dividedBy(MISSED_HEARTBEATS))
            .missedHeartbeatsLimit(MISSED_HEARTBEATS)
            .build();
    scheduler.start();
    return scheduler;
  }

  /** Checks under a row lock that the payment is authorized and unpaid, then charges the card. */
  private void plain(int id) {
    if (db.transactionResult(tx -> lockUnpaid(tx.dsl(), id) && isAuthorized(tx.dsl(), id))) {
      provider.reportPoint(id, Point.AFTER_CHECK);
      charge(id);
    }
  }

  /**
   * Like {@link #plain}, but also records the attempt in a ledger. A later attempt that finds this
   * record leaves the payment to an operator.
   */
  private void ledger(int id) {
    if (db.transactionResult(tx -> checkLedger(tx.dsl(), id))) {
      provider.reportPoint(id, Point.AFTER_CHECK);
      charge(id);
    }
  }

  /**
   * Like {@link #ledger}, but a later attempt queries the provider for the outcome of the earlier
   * attempt instead of leaving the payment to an operator. In addition, an attempt does not charge
   * the card if the attempt has been running for more than half of {@link WorkerMain#LEASE}. That
   * constant is how long db-scheduler waits before it restarts the task of an unresponsive worker.
   */
  private void lookup(int id) {
    long startedAt = System.nanoTime();
    if (db.transactionResult(tx -> checkProvider(tx.dsl(), id))) {
      provider.reportPoint(id, Point.AFTER_CHECK);
      if (System.nanoTime() - startedAt > WorkerMain.LEASE.toNanos() / 2) {
        throw new IllegalStateException("The authorization check is too old; retry");
      }
      charge(id);
    }
  }

  private static boolean checkLedger(DSLContext tx, int id) {
    if (!lockUnpaid(tx, id)) {
      return false;
    }
    if (wasAttempted(tx, id)) {
      setStatus(tx, id, Status.NEEDS_OPERATOR);
      return false;
    }
    return isAuthorized(tx, id) && recordAttempt(tx, id);
  }

  private boolean checkProvider(DSLContext tx, int id) {
    if (!lockUnpaid(tx, id)) {
      return false;
    }
    if (wasAttempted(tx, id)) {
      String expire =
          "DELETE FROM charge_attempt WHERE payment = ? AND started_at < now() - ?::interval";
      if (tx.execute(expire, id, WorkerMain.LEASE.toString()) == 0) {
        throw new IllegalStateException("An earlier attempt may still send; retry");
      }
      if (provider.lookup(id).isPresent()) {
        setStatus(tx, id, Status.PAID);
        return false;
      }
    }
    return isAuthorized(tx, id) && recordAttempt(tx, id);
  }

  private void charge(int id) {
    provider.charge(id, "order-" + id);
    setStatus(db, id, Status.PAID);
  }

  private static boolean lockUnpaid(DSLContext tx, int id) {
    return tx.fetch("SELECT 1 FROM payment WHERE id = ? AND status = 'UNPAID' FOR UPDATE", id)
        .isNotEmpty();
  }

  private static boolean isAuthorized(DSLContext tx, int id) {
    return tx.fetch(
            "SELECT 1 FROM payment p JOIN tenant t ON t.id = p.tenant"
                + " WHERE p.id = ? AND p.authorized AND t.enabled FOR SHARE OF t",
            id)
        .isNotEmpty();
  }

  private static boolean wasAttempted(DSLContext tx, int id) {
    return tx.fetch("SELECT 1 FROM charge_attempt WHERE payment = ?", id).isNotEmpty();
  }

  private static boolean recordAttempt(DSLContext tx, int id) {
    return tx.execute("INSERT INTO charge_attempt VALUES (?) ON CONFLICT DO NOTHING", id) == 1;
  }

  private static void setStatus(DSLContext tx, int id, Status status) {
    tx.execute("UPDATE payment SET status = ? WHERE id = ?", status.name(), id);
  }

  private Task<Void> task(Strategy strategy, Consumer<Integer> body) {
    return Tasks.oneTime(strategy.name())
        .onFailure(
            (failed, operations) -> operations.reschedule(failed, Instant.now().plusSeconds(1)))
        .execute(
            (instance, context) -> {
              int id = Integer.parseInt(instance.getId());
              try {
                provider.reportPoint(id, Point.BEFORE_CHECK);
                body.accept(id);
              } finally {
                provider.reportAttemptFinished(id);
              }
            });
  }
}
