package dev.handofffence.telemetry;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.summingLong;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkState;
import dev.handofffence.operator.FailingCall;
import dev.handofffence.operator.FailoverView;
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
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Store-wide gauges, refreshed on a background thread. */
final class StoreGauges implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger("dev.handofffence.metrics");

  private static final long INTERVAL_NANOS = Duration.ofSeconds(15).toNanos();

  /** Limits the query to about 5% of elapsed time on a large store. */
  private static final int MIN_IDLE_RATIO = 20;

  private final FlowGauges flow;
  private final MultiGauge schedules;
  private final MultiGauge failovers;
  private final MultiGauge queueLag;
  private final MultiGauge retrying;
  private final MultiGauge suspended;
  private final MultiGauge failingCalls;
  private final MultiGauge pending;
  private final MultiGauge conflicts;
  private final Function<Optional<String>, String> codeTag;
  private final CountDownLatch stopped = new CountDownLatch(1);
  private boolean isUnreachable;

  StoreGauges(MeterRegistry registry, Function<Optional<String>, String> codeTag) {
    this.codeTag = codeTag;
    this.flow = new FlowGauges(registry);
    this.schedules =
        MultiGauge.builder(WorkMetrics.SCHEDULES)
            .description("Recurring schedules")
            .register(registry);
    this.failovers =
        MultiGauge.builder(WorkMetrics.FAILOVERS)
            .description("Failovers that may have lost commits and are not acknowledged")
            .register(registry);
    this.queueLag =
        MultiGauge.builder(WorkMetrics.QUEUE_LAG)
            .description("Time since the oldest ready job became due")
            .baseUnit("seconds")
            .register(registry);
    this.retrying =
        MultiGauge.builder(WorkMetrics.RETRYING)
            .description("Jobs waiting for a retry")
            .register(registry);
    this.failingCalls =
        MultiGauge.builder(WorkMetrics.FAILING_CALLS)
            .description("Failing completion callbacks and reconcilers")
            .register(registry);
    this.pending =
        MultiGauge.builder(WorkMetrics.PENDING)
            .description("Jobs waiting for an asynchronous outcome")
            .register(registry);
    this.conflicts =
        MultiGauge.builder(WorkMetrics.CONFLICTS)
            .description("Unacknowledged outcomes that contradict a job's record")
            .register(registry);
    this.suspended =
        MultiGauge.builder(WorkMetrics.SUSPENDED)
            .description("Jobs waiting for a reconciler or an operator")
            .register(registry);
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
   * @return whether the store was reachable, so that the elapsed time reflects the query's cost
   */
  private boolean refresh(WorkOperator operator) {
    try {
      updateFailovers(operator.failovers());
      update(operator.counts());
      flow.update(operator.providers(), operator.pauses());
      updateFailingCalls(operator.failingCallCounts());
      updateConflicts(operator.conflicts());
      updateSchedules(operator.scheduleCounts());
      isUnreachable = false;
      return true;
    } catch (RuntimeException | Error e) { // the message may contain SQL
      failovers.register(List.of(), true);
      update(List.of());
      flow.update(List.of(), List.of());
      updateFailingCalls(List.of());
      updateConflicts(List.of());
      updateSchedules(List.of());
      if (!isUnreachable) {
        LOG.warn("Failed to query store metrics: {}", e.getClass().getName());
      }
      isUnreachable = true;
      return !(e instanceof FenceException failure
          && failure.problem() == Problem.STORE_UNAVAILABLE);
    }
  }

  void update(List<WorkCount> counts) {
    queueLag.register(
        counts.stream()
            .filter(each -> each.state() == WorkState.READY)
            .collect(groupingBy(WorkCount::contract))
            .entrySet()
            .stream()
            .map(each -> Row.of(Tags.of("contract", each.getKey()), maxAgeSeconds(each.getValue())))
            .toList(),
        true);
    retrying.register(
        rows(counts, each -> each.status() == WorkStatus.RETRYING && each.code().isPresent()),
        true);
    suspended.register(rows(counts, each -> each.state() == WorkState.SUSPENDED), true);
    pending.register(rows(counts, each -> each.state() == WorkState.PENDING), true);
  }

  void updateConflicts(List<WorkConflict> open) {
    conflicts.register(
        rows(
            open.stream()
                .collect(
                    groupingBy(
                        each ->
                            Tags.of(
                                "contract",
                                each.work().contractName(),
                                "kind",
                                each.kind().name().toLowerCase(Locale.ROOT)),
                        Collectors.counting()))),
        true);
  }

  void updateSchedules(List<ScheduleView.Count> counts) {
    schedules.register(
        counts.stream()
            .map(
                each ->
                    Row.of(
                        Tags.of(
                            "contract",
                            each.contract(),
                            "status",
                            each.status().name().toLowerCase(Locale.ROOT)),
                        each.count()))
            .toList(),
        true);
  }

  void updateFailovers(List<FailoverView> all) {
    long open = all.stream().filter(each -> each.acknowledgedAt().isEmpty()).count();
    failovers.register(List.of(Row.of(Tags.empty(), open)), true);
  }

  void updateFailingCalls(List<FailingCall.Count> counts) {
    failingCalls.register(
        counts.stream()
            .map(
                each ->
                    Row.of(
                        Tags.of(
                            "contract",
                            each.contract(),
                            "source",
                            each.source().name().toLowerCase(Locale.ROOT)),
                        each.count()))
            .toList(),
        true);
  }

  private static double maxAgeSeconds(List<WorkCount> counts) {
    return counts.stream().mapToLong(each -> each.age().toMillis()).max().orElse(0) / 1000.0;
  }

  private List<Row<?>> rows(List<WorkCount> counts, Predicate<WorkCount> filter) {
    Map<Tags, Long> countsByTags =
        counts.stream()
            .filter(filter)
            .collect(
                groupingBy(
                    each ->
                        Tags.of("contract", each.contract(), "code", codeTag.apply(each.code())),
                    summingLong(WorkCount::count)));
    return rows(countsByTags);
  }

  private static List<Row<?>> rows(Map<Tags, Long> countsByTags) {
    return countsByTags.entrySet().stream()
        .<Row<?>>map(each -> Row.of(each.getKey(), each.getValue()))
        .toList();
  }

  @Override
  public void close() {
    stopped.countDown();
  }
}
