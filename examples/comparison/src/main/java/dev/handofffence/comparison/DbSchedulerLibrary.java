package dev.handofffence.comparison;

import com.github.kagkarlsson.scheduler.Scheduler;
import com.github.kagkarlsson.scheduler.SchedulerClient;
import com.github.kagkarlsson.scheduler.task.Task;
import com.github.kagkarlsson.scheduler.task.TaskInstance;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import dev.handofffence.comparison.ProviderClient.NotChargedException;
import dev.handofffence.comparison.Scenario.Change;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import org.jooq.DSLContext;

/** The payment job on db-scheduler. */
public final class DbSchedulerLibrary extends Library {

  private static final int MISSED_HEARTBEATS = 4;

  private final SchedulerClient client;

  public DbSchedulerLibrary(Shop shop) {
    super(shop);
    client = SchedulerClient.Builder.create(shop.pool()).build();
  }

  /** Checks that the payment is authorized, then charges the card. */
  private void plain(int id) {
    if (shop.authorize(id)) {
      shop.charge(id);
      Shop.markPaid(shop.db(), id);
    }
  }

  /**
   * Like {@link #plain}, but also records the attempt in a ledger. A later attempt that finds this
   * record leaves the payment to an operator.
   */
  private void ledger(int id) {
    chargeIf(id, tx -> checkLedger(tx, id), () -> {});
  }

  /** Like {@link #ledger}, but a later attempt queries the provider instead. */
  private void lookup(int id) {
    chargeIf(id, tx -> checkProvider(tx, id), Shop.startSendLimit());
  }

  private void chargeIf(int id, Predicate<DSLContext> check, LastCheck lastCheck) {
    if (shop.check(id, () -> shop.db().transactionResult(tx -> check.test(tx.dsl())))) {
      try {
        shop.charge(id, lastCheck);
      } catch (NotChargedException e) {
        shop.db().execute("DELETE FROM charge_attempt WHERE payment = ?", id);
        throw e;
      }
      Shop.markPaid(shop.db(), id);
    }
  }

  private static boolean checkLedger(DSLContext tx, int id) {
    if (!lockUnpaid(tx, id)) {
      return false;
    }
    if (wasAttempted(tx, id)) {
      tx.execute("UPDATE payment SET status = 'NEEDS_OPERATOR' WHERE id = ?", id);
      return false;
    }
    return Shop.isAuthorized(tx, id) && recordAttempt(tx, id);
  }

  private boolean checkProvider(DSLContext tx, int id) {
    if (!lockUnpaid(tx, id)) {
      return false;
    }
    if (wasAttempted(tx, id)) {
      // A lease is longer than the send limit plus the provider's stated lag.
      String expire =
          "DELETE FROM charge_attempt WHERE payment = ? AND started_at < now() - ?::interval";
      if (tx.execute(expire, id, LEASE.toString()) == 0) {
        throw new IllegalStateException("An earlier attempt may still send; retry");
      }
    }
    if (!shop.provider().lookup(id).isEmpty()) {
      Shop.markPaid(tx, id);
      return false;
    }
    return Shop.isAuthorized(tx, id) && recordAttempt(tx, id);
  }

  private static boolean lockUnpaid(DSLContext tx, int id) {
    return tx.fetch("SELECT 1 FROM payment WHERE id = ? AND status = 'UNPAID' FOR UPDATE", id)
        .isNotEmpty();
  }

  private static boolean wasAttempted(DSLContext tx, int id) {
    return tx.fetch("SELECT 1 FROM charge_attempt WHERE payment = ?", id).isNotEmpty();
  }

  private static boolean recordAttempt(DSLContext tx, int id) {
    return tx.execute("INSERT INTO charge_attempt VALUES (?) ON CONFLICT DO NOTHING", id) == 1;
  }

  private Task<Void> task(Style style, IntConsumer body) {
    return Tasks.oneTime(style.name())
        .onFailure(
            (failed, operations) -> operations.reschedule(failed, Instant.now().plusSeconds(1)))
        .execute((instance, context) -> {
          int id = Integer.parseInt(instance.getId());
          shop.run(id, () -> body.accept(id));
        });
  }

  @Override
  protected String name() {
    return "db-scheduler";
  }

  @Override
  protected Set<Style> styles() {
    return EnumSet.allOf(Style.class);
  }

  @Override
  protected boolean supports(Change change) {
    return change != Change.CANCELED;
  }

  @Override
  protected Runnable startWorker(int threads) {
    Scheduler scheduler =
        Scheduler.create(
                shop.pool(),
                task(Style.GUIDE, this::plain),
                task(Style.ONCE, this::ledger),
                task(Style.LOOKUP, this::lookup))
            .threads(threads)
            .pollingInterval(Duration.ofMillis(250))
            .heartbeatInterval(LEASE.dividedBy(MISSED_HEARTBEATS))
            .missedHeartbeatsLimit(MISSED_HEARTBEATS)
            .build();
    scheduler.start();
    return scheduler::stop;
  }

  @Override
  protected void enqueue(Payment payment) {
    client.scheduleIfNotExists(
        new TaskInstance<Void>(payment.style().name(), Integer.toString(payment.id())),
        Instant.now());
  }

  @Override
  protected State state(Payment payment) {
    String query = "SELECT 1 FROM scheduled_tasks WHERE task_instance = ?::text";
    return shop.db().fetch(query, payment.id()).isEmpty() ? State.ENDED : State.RUNNING;
  }
}
