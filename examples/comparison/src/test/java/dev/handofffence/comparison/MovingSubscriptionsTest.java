package dev.handofffence.comparison;

import static java.time.ZoneOffset.UTC;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.kagkarlsson.scheduler.task.CompletionHandler.OnCompleteReschedule;
import com.github.kagkarlsson.scheduler.task.FailureHandler.OnFailureRetryLater;
import com.github.kagkarlsson.scheduler.task.Task;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import com.github.kagkarlsson.scheduler.task.schedule.CronSchedule;
import com.github.kagkarlsson.scheduler.testhelper.ManualScheduler;
import com.github.kagkarlsson.scheduler.testhelper.SettableClock;
import com.github.kagkarlsson.scheduler.testhelper.TestHelper;
import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.Schedule;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.test.FenceTest;
import dev.handofffence.test.TestWorker;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.YearMonth;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.Record;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Follows docs/guides/moving.md with monthly subscriptions that a real db-scheduler has billed. */
@FenceTest
@Tag("slow")
class MovingSubscriptionsTest {

  private static final WorkContract<String, String> RENEW =
      WorkContract.of("renew", String.class, String.class, ProviderSafety.MANUAL_RESOLUTION);

  private static final String TAKE_TASKS =
      """
      CREATE TABLE IF NOT EXISTS old_renewals (LIKE scheduled_tasks INCLUDING ALL, taken_at timestamptz DEFAULT now());

      WITH taken AS (DELETE FROM scheduled_tasks WHERE task_name = 'renew' RETURNING *)
      INSERT INTO old_renewals SELECT * FROM taken;
      """;

  private static final Duration DAY = Duration.ofDays(1);
  private static final Duration OVER_A_MONTH = Duration.ofDays(32);

  /** What happens to the old queue's runs in its last three weeks. */
  private enum Trouble {
    NONE,
    CRASH_BEFORE_THE_CHARGE,
    CRASH_AFTER_THE_CHARGE,
    FAILURE_BEFORE_THE_CHARGE,
    FAILURE_AFTER_THE_CHARGE
  }

  private record Subscription(int day, Instant start, Trouble trouble) {}

  private final Instant now = Instant.now();

  /** No period falls due while the test runs. */
  private final LocalTime billingTime =
      LocalTime.ofInstant(now, UTC).plusHours(12).truncatedTo(ChronoUnit.MINUTES);

  private final Map<String, Subscription> subscriptions = new LinkedHashMap<>();
  private final SettableClock oldClock = new SettableClock();
  private Instant startOfTroubles = Instant.MAX;

  /** The books of a provider without idempotency keys. Each charge names its period. */
  private final List<String> charges = new CopyOnWriteArrayList<>();

  private DataSource source;

  @BeforeEach
  void createTables(DSLContext db, DataSource source) {
    this.source = source;
    db.execute("DROP TABLE IF EXISTS scheduled_tasks, old_renewals");
    db.execute(MovingJobsTest.SCHEDULED_TASKS);
  }

  /** After the long move, some subscriptions are two periods behind. */
  @ParameterizedTest
  @ValueSource(ints = {4, 40})
  void guide_chargesEveryPeriodOnce_evenAfterARollback(
      int daysOfTheMove, DSLContext db, WorkQueue queue, TestWorker worker) {
    billWithTheOldQueueUntil(now.minus(Duration.ofDays(daysOfTheMove)));

    db.execute(TAKE_TASKS);
    db.execute("UPDATE old_renewals SET taken_at = taken_at - interval '11 minutes'");
    moveRenewals(db, queue);
    worker.register(renewals());
    worker.advance(OVER_A_MONTH);
    assertThat(charges).containsExactlyInAnyOrderElementsOf(periodsUntil(now.plus(OVER_A_MONTH)));

    rollBackAt(now.plus(OVER_A_MONTH));
    worker.advance(OVER_A_MONTH);
    assertThat(charges)
        .containsExactlyInAnyOrderElementsOf(periodsUntil(now.plus(OVER_A_MONTH.multipliedBy(2))));
  }

  @Test
  void storingOnlyTheSchedules_skipsPeriods_andARollbackChargesTwice(
      DSLContext db, WorkQueue queue, TestWorker worker) {
    billWithTheOldQueueUntil(now.minus(Duration.ofDays(4)));

    for (Record task : db.fetch("SELECT * FROM scheduled_tasks")) {
      String id = task.get("task_instance", String.class);
      queue.schedule(monthly(id).startingAt(task.get("execution_time", Instant.class)));
    }
    worker.register(renewals());
    worker.advance(OVER_A_MONTH);
    assertThat(charges)
        .doesNotHaveDuplicates()
        .hasSizeLessThan(periodsUntil(now.plus(OVER_A_MONTH)).size());

    rollBackAt(now.plus(OVER_A_MONTH));
    assertThat(charges.stream().distinct()).hasSizeLessThan(charges.size());
  }

  /** The recipe of the guide. Repeat it until the table is empty. */
  void moveRenewals(DSLContext db, WorkQueue queue) {
    String movable = "SELECT * FROM old_renewals WHERE taken_at < now() - interval '10 minutes'";
    for (Record task : db.fetch(movable)) {
      String id = task.get("task_instance", String.class);
      YearMonth first = periodAt(id, task.get("execution_time", Instant.class));
      boolean isPaid = providerHasCharge(id + "@" + first); // no later period was tried
      YearMonth firstUnpaid = isPaid ? first.plusMonths(1) : first;
      db.transaction(tx -> {
        tx.dsl().execute("DELETE FROM old_renewals WHERE task_instance = ?", id);
        // If the period is paid, record that in your tables here.
        queue.in(tx).schedule(monthly(id).startingAt(startOf(firstUnpaid)));

        // Read the time after storing the schedule, so that no period falls between the two.
        Instant stored = tx.dsl().fetchSingle("SELECT clock_timestamp()").into(Instant.class);
        YearMonth last = periodAt(id, stored);
        for (YearMonth month = firstUnpaid; !month.isAfter(last); month = month.plusMonths(1)) {
          queue.in(tx).enqueue(RENEW.request(id + "@" + month, id));
        }
      });
    }
  }

  /** Returns the last period that is due at a time. A retry can move a row into the next month. */
  private YearMonth periodAt(String id, Instant time) {
    return YearMonth.from(monthly(id).nextAfter(time).atZone(UTC)).minusMonths(1);
  }

  private static Instant startOf(YearMonth month) {
    return month.atDay(1).atStartOfDay(UTC).toInstant();
  }

  /** Has the day, time and time zone of the old task. */
  private Schedule monthly(String id) {
    return Schedule.monthly(subscription(id).day(), billingTime, "UTC", RENEW.request(id, id));
  }

  private Subscription subscription(String id) {
    return requireNonNull(subscriptions.get(id));
  }

  private boolean providerHasCharge(String period) {
    return charges.contains(period);
  }

  private WorkDefinition<String, String> renewals() {
    return WorkDefinition.of(RENEW)
        .alwaysAuthorized()
        .send(job -> {
          charges.add(job.key());
          return Outcome.applied("charged");
        });
  }

  /** Bills a subscription for each day of the month. One more is still in its trial. */
  private void billWithTheOldQueueUntil(Instant stop) {
    Instant start = stop.minus(OVER_A_MONTH);
    for (int day = 1; day <= 28; day++) {
      Trouble trouble = Trouble.values()[day % Trouble.values().length];
      subscriptions.put("day-" + day, new Subscription(day, start, trouble));
    }
    subscriptions.put("trial", new Subscription(15, now.plus(OVER_A_MONTH), Trouble.NONE));
    startOfTroubles = stop.minus(Duration.ofDays(21));

    Task<Void> task = oldTask();
    ManualScheduler scheduler = oldRelease(task);
    subscriptions.forEach(
        (id, each) -> scheduler.schedule(task.instance(id), plannedTime(each, firstMonth(each))));
    for (Instant time = start; !time.isAfter(stop); time = time.plus(DAY)) {
      oldClock.set(time);
      scheduler.runAnyDueExecutions();
    }
    scheduler.stop();
  }

  /** Starts the release from before the move, although the guide forbids that. */
  private void rollBackAt(Instant time) {
    startOfTroubles = Instant.MAX;
    oldClock.set(time);
    ManualScheduler scheduler = oldRelease(oldTask());
    scheduler.runDeadExecutionDetection();
    scheduler.runAnyDueExecutions();
    scheduler.stop();
  }

  private ManualScheduler oldRelease(Task<Void> task) {
    return TestHelper.createManualScheduler(source, task).clock(oldClock).start();
  }

  private Task<Void> oldTask() {
    return Tasks.custom("renew", Void.class)
        .onFailure(new OnFailureRetryLater<>(Duration.ofDays(3)))
        .execute((instance, context) -> {
          Subscription subscription = subscription(instance.getId());
          Instant due = context.getExecution().executionTime;
          YearMonth month = YearMonth.from(due.atZone(UTC));
          boolean isLateRetry = due.isBefore(plannedTime(subscription, month));
          String period = instance.getId() + "@" + month.minusMonths(isLateRetry ? 1 : 0);
          Trouble trouble = due.isAfter(startOfTroubles) ? subscription.trouble() : Trouble.NONE;
          boolean isRepeat =
              context.getExecution().consecutiveFailures > 0 && providerHasCharge(period);
          if (!trouble.name().contains("BEFORE") && !isRepeat) {
            charges.add(period);
          }
          return switch (trouble) {
            case NONE -> new OnCompleteReschedule<>(cron(subscription));
            case CRASH_BEFORE_THE_CHARGE, CRASH_AFTER_THE_CHARGE ->
                (outcome, operations) -> {}; // the row stays picked
            case FAILURE_BEFORE_THE_CHARGE, FAILURE_AFTER_THE_CHARGE ->
                throw new IllegalStateException("503");
          };
        });
  }

  private CronSchedule cron(Subscription subscription) {
    return new CronSchedule(
        "0 %d %d %d * *"
            .formatted(billingTime.getMinute(), billingTime.getHour(), subscription.day()),
        UTC);
  }

  /** Returns what the provider's books must show. */
  private List<String> periodsUntil(Instant end) {
    List<String> periods = new ArrayList<>();
    subscriptions.forEach((id, each) -> {
      YearMonth month = firstMonth(each);
      for (; plannedTime(each, month).isBefore(end); month = month.plusMonths(1)) {
        periods.add(id + "@" + month);
      }
    });
    return periods;
  }

  private YearMonth firstMonth(Subscription subscription) {
    YearMonth month = YearMonth.from(subscription.start().atZone(UTC));
    return plannedTime(subscription, month).isAfter(subscription.start())
        ? month
        : month.plusMonths(1);
  }

  private Instant plannedTime(Subscription subscription, YearMonth month) {
    return month.atDay(subscription.day()).atTime(billingTime).toInstant(UTC);
  }
}
