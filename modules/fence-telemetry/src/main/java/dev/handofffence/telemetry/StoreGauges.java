package dev.handofffence.telemetry;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.summingLong;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkCount;
import dev.handofffence.operator.WorkOperator;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.MultiGauge.Row;
import io.micrometer.core.instrument.Tags;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gauges of the store: one query for all of them, on a thread of its own. */
final class StoreGauges implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger("dev.handofffence.metrics");

  private static final long PAUSE_NANOS = Duration.ofSeconds(15).toNanos();

  /** The query of a large store runs at most a twentieth of the time. */
  private static final int LEAST_PAUSES = 20;

  private final MultiGauge overdue;
  private final MultiGauge failing;
  private final MultiGauge suspended;
  private final Function<Optional<String>, String> bounded;
  private final CountDownLatch stopped = new CountDownLatch(1);
  private boolean isAway;

  StoreGauges(MeterRegistry registry, Function<Optional<String>, String> bounded) {
    this.bounded = bounded;
    this.overdue =
        MultiGauge.builder(WorkMetrics.OVERDUE)
            .description("How long the oldest due Work has waited for a worker")
            .baseUnit("seconds")
            .register(registry);
    this.failing =
        MultiGauge.builder(WorkMetrics.FAILING)
            .description("Works that wait for another try after a failed one")
            .register(registry);
    this.suspended =
        MultiGauge.builder(WorkMetrics.SUSPENDED)
            .description("Works whose outcome a reconciler or a person must find out")
            .register(registry);
  }

  void start(WorkOperator operator) {
    Thread thread = new Thread(() -> askAgainAndAgain(operator), "handoff-fence-metrics");
    thread.setDaemon(true);
    thread.start();
  }

  private void askAgainAndAgain(WorkOperator operator) {
    try {
      long pause;
      do {
        long askedAt = System.nanoTime();
        long took = ask(operator) ? System.nanoTime() - askedAt : 0;
        pause = Math.max(PAUSE_NANOS, LEAST_PAUSES * took);
      } while (!stopped.await(pause, TimeUnit.NANOSECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Without an answer there are no numbers: old ones would say that all is well.
   *
   * @return whether the store could be reached: only then the time that it took says anything
   */
  private boolean ask(WorkOperator operator) {
    try {
      show(operator.counts());
      isAway = false;
      return true;
    } catch (RuntimeException | Error e) { // its message may carry SQL
      show(List.of());
      if (!isAway) {
        LOG.warn("The store cannot be asked for its metrics: {}", e.getClass().getName());
      }
      isAway = true;
      return !(e instanceof FenceException known && known.problem() == Problem.STORE_UNAVAILABLE);
    }
  }

  void show(List<WorkCount> counts) {
    overdue.register(
        counts.stream()
            .filter(each -> each.state() == WorkState.READY)
            .collect(groupingBy(WorkCount::contract))
            .entrySet()
            .stream()
            .map(each -> Row.of(Tags.of("contract", each.getKey()), oldest(each.getValue())))
            .toList(),
        true);
    failing.register(
        rows(counts, each -> each.state() == WorkState.READY && each.code().isPresent()), true);
    suspended.register(rows(counts, each -> each.state() == WorkState.SUSPENDED), true);
  }

  private static double oldest(List<WorkCount> counts) {
    return counts.stream().mapToLong(each -> each.age().toMillis()).max().orElse(0) / 1000.0;
  }

  private List<Row<?>> rows(List<WorkCount> counts, Predicate<WorkCount> which) {
    Map<Tags, Long> numbers =
        counts.stream()
            .filter(which)
            .collect(
                groupingBy(
                    each ->
                        Tags.of("contract", each.contract(), "code", bounded.apply(each.code())),
                    summingLong(WorkCount::count)));
    return numbers.entrySet().stream()
        .<Row<?>>map(each -> Row.of(each.getKey(), each.getValue()))
        .toList();
  }

  @Override
  public void close() {
    stopped.countDown();
  }
}
