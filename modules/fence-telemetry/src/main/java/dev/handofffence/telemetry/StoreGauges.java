package dev.handofffence.telemetry;

import static java.util.stream.Collectors.groupingBy;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkState;
import dev.handofffence.operator.FailingCall;
import dev.handofffence.operator.FailoverView;
import dev.handofffence.operator.ForeignOperation;
import dev.handofffence.operator.ScheduleView;
import dev.handofffence.operator.WorkConflict;
import dev.handofffence.operator.WorkCount;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkStatus;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.MultiGauge.Row;
import io.micrometer.core.instrument.Tags;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The gauges that describe the whole store rather than one worker. A background thread refreshes
 * them from the database.
 */
final class StoreGauges implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger("dev.handofffence.metrics");

  private static final long INTERVAL_NANOS = Duration.ofSeconds(15).toNanos();

  /**
   * The minimum wait after a refresh is the duration of that refresh multiplied by this factor.
   * Even on a large store, the queries therefore run at most about 5% of the time.
   */
  private static final int MIN_IDLE_RATIO = 20;

  private final FlowGauges flow;
  private final CountGauge schedules;
  private final MultiGauge failovers;
  private final MultiGauge queueLag;
  private final MultiGauge blockedAge;
  private final CountGauge retrying;
  private final CountGauge suspended;
  private final CountGauge failingCalls;
  private final CountGauge pending;
  private final CountGauge conflicts;

  /** Converts an outcome code to the value of the {@code code} tag. */
  private final Function<Optional<String>, String> codeTag;

  private final CountDownLatch stopped = new CountDownLatch(1);
  private boolean lastRefreshFailed;

  StoreGauges(MeterRegistry registry, Function<Optional<String>, String> codeTag) {
    this.codeTag = codeTag;
    this.flow = new FlowGauges(registry);
    this.schedules = new CountGauge(registry, WorkMetrics.SCHEDULES, "Recurring schedules");
    this.failovers =
        MultiGauge.builder(WorkMetrics.FAILOVERS)
            .description("Failovers that may have lost commits and are not acknowledged")
            .register(registry);
    this.queueLag =
        MultiGauge.builder(WorkMetrics.QUEUE_LAG)
            .description("Time since the oldest ready job became due")
            .baseUnit("seconds")
            .register(registry);
    this.blockedAge =
        MultiGauge.builder(WorkMetrics.BLOCKED_AGE)
            .description("Time since the oldest job that its ordering key blocks became due")
            .baseUnit("seconds")
            .register(registry);
    this.retrying = new CountGauge(registry, WorkMetrics.RETRYING, "Jobs waiting for a retry");
    this.failingCalls =
        new CountGauge(
            registry, WorkMetrics.FAILING_CALLS, "Failing completion callbacks and reconcilers");
    this.pending =
        new CountGauge(registry, WorkMetrics.PENDING, "Jobs waiting for an asynchronous outcome");
    this.conflicts =
        new CountGauge(
            registry,
            WorkMetrics.CONFLICTS,
            "Unacknowledged outcomes that contradict a job's record");
    this.suspended =
        new CountGauge(
            registry, WorkMetrics.SUSPENDED, "Jobs waiting for a reconciler or an operator");
  }

  void start(WorkOperator operator) {
    Thread thread = new Thread(() -> refreshPeriodically(operator), "handoff-fence-metrics");
    thread.setDaemon(true);
    thread.start();
  }

  private void refreshPeriodically(WorkOperator operator) {
    try {
      long interval;
      do {
        long startedAt = System.nanoTime();
        long elapsed = refresh(operator) ? System.nanoTime() - startedAt : 0;
        interval = Math.max(INTERVAL_NANOS, MIN_IDLE_RATIO * elapsed);
      } while (!stopped.await(interval, TimeUnit.NANOSECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Refreshes the gauges. Clears them on failure, because stale values would hide an outage.
   *
   * @return false if the database was unreachable. The caller normally waits longer after a slow
   *     refresh, but uses the regular interval if the result is false.
   */
  private boolean refresh(WorkOperator operator) {
    try {
      updateFailovers(operator.failovers().list());
      update(operator.counts());
      flow.update(operator.flow().providers(), operator.flow().pauses());
      updateFailingCalls(operator.failingCallCounts());
      updateConflicts(operator.conflicts(), operator.settlements().foreignOperations());
      updateSchedules(operator.schedules().counts());
      lastRefreshFailed = false;
      return true;
    } catch (RuntimeException | Error e) {
      failovers.register(List.of(), true);
      update(List.of());
      flow.update(List.of(), List.of());
      updateFailingCalls(List.of());
      updateConflicts(List.of(), List.of());
      updateSchedules(List.of());
      if (!lastRefreshFailed) {
        // Log only the class, because the message may contain SQL.
        LOG.warn("Failed to query store metrics: {}", e.getClass().getName());
      }
      lastRefreshFailed = true;
      return !(e instanceof FenceException failure
          && failure.problem() == Problem.STORE_UNAVAILABLE);
    }
  }

  void update(List<WorkCount> counts) {
    setAge(
        queueLag,
        counts,
        each -> each.state() == WorkState.READY && each.status() != WorkStatus.BLOCKED);
    setAge(blockedAge, counts, each -> each.status() == WorkStatus.BLOCKED);
    setJobs(
        retrying, counts, each -> each.status() == WorkStatus.RETRYING && each.code().isPresent());
    setJobs(suspended, counts, each -> each.state() == WorkState.SUSPENDED);
    setJobs(pending, counts, each -> each.state() == WorkState.PENDING);
  }

  void updateConflicts(List<WorkConflict> unacknowledged, List<ForeignOperation> foreign) {
    conflicts.set(
        Stream.concat(
            unacknowledged.stream()
                .map(each -> tags(each.work().contractName(), "kind", each.kind())),
            foreign.stream()
                .map(
                    each ->
                        Tags.of("contract", each.contracts().get(0), "kind", "foreign_operation"))),
        tags -> tags,
        each -> 1);
  }

  void updateSchedules(List<ScheduleView.Count> counts) {
    schedules.set(
        counts.stream(),
        each -> tags(each.contract(), "status", each.status()),
        ScheduleView.Count::count);
  }

  void updateFailovers(List<FailoverView> all) {
    long unacknowledged = all.stream().filter(each -> each.acknowledgedAt().isEmpty()).count();
    failovers.register(List.of(Row.of(Tags.empty(), unacknowledged)), true);
  }

  void updateFailingCalls(List<FailingCall.Count> counts) {
    failingCalls.set(
        counts.stream(),
        each -> tags(each.contract(), "source", each.source()),
        FailingCall.Count::count);
  }

  /** Sets a gauge to the age of the oldest matching job, by contract. */
  private static void setAge(
      MultiGauge gauge, List<WorkCount> counts, Predicate<WorkCount> filter) {
    gauge.register(
        counts.stream().filter(filter).collect(groupingBy(WorkCount::contract)).entrySet().stream()
            .map(each -> Row.of(Tags.of("contract", each.getKey()), maxAgeSeconds(each.getValue())))
            .toList(),
        true);
  }

  private static double maxAgeSeconds(List<WorkCount> counts) {
    return counts.stream().mapToLong(each -> each.age().toMillis()).max().orElse(0) / 1000.0;
  }

  /** Sets a gauge to the number of matching jobs, by contract, code and effect. */
  private void setJobs(CountGauge gauge, List<WorkCount> counts, Predicate<WorkCount> filter) {
    gauge.set(
        counts.stream().filter(filter),
        each ->
            tags(each.contract(), "effect", each.effect()).and("code", codeTag.apply(each.code())),
        WorkCount::count);
  }

  private static Tags tags(String contract, String name, Enum<?> value) {
    return Tags.of("contract", contract, name, value.name().toLowerCase(Locale.ROOT));
  }

  @Override
  public void close() {
    stopped.countDown();
  }
}
