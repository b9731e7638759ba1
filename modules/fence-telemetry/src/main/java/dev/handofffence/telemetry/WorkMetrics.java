package dev.handofffence.telemetry;

import dev.handofffence.WorkListener;
import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.worker.Worker;
import dev.handofffence.worker.WorkerHealth;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Ten meters to alert on, tagged by contract and never by tenant, key or Work. Thread-safe.
 *
 * <p>Add it to the queue as a listener. {@link #watch(Worker)} and {@link #watch(WorkOperator)} add
 * what a worker and the store say.
 */
public final class WorkMetrics implements WorkListener, AutoCloseable {

  /** How long the oldest due Work has waited for a worker, in seconds. */
  public static final String OVERDUE = "fence.work.overdue";

  /** Number of Works that wait for another try after a failed one. */
  public static final String FAILING = "fence.work.failing";

  /** Number of Works whose outcome a reconciler or a person must find out. */
  public static final String SUSPENDED = "fence.work.suspended";

  /** 1 while this worker takes Work, otherwise 0. */
  public static final String HEALTHY = "fence.worker.healthy";

  /** Share of this worker's places that are in use, 0 to 1. */
  public static final String BUSY = "fence.worker.busy";

  /** Number of recorded attempts, by what became of the Work. */
  public static final String ATTEMPTS = "fence.attempts";

  /** Time that executors took. */
  public static final String DURATION = "fence.attempt.duration";

  /** Time from the moment that Work was due until its executor began. */
  public static final String DELAY = "fence.start.delay";

  /** Number of handoffs, by how they were decided. */
  public static final String HANDOFFS = "fence.handoffs";

  /** Number of attempts that lost their lease while they ran. */
  public static final String LEASES_LOST = "fence.leases.lost";

  /** Applications choose the codes, so their number needs a bound. */
  private static final int MOST_CODES = 100;

  private static final Duration[] BUCKETS = {
    Duration.ofMillis(100),
    Duration.ofMillis(500),
    Duration.ofSeconds(1),
    Duration.ofSeconds(5),
    Duration.ofSeconds(30),
    Duration.ofMinutes(1),
    Duration.ofMinutes(5),
    Duration.ofHours(1)
  };

  private final MeterRegistry registry;
  private final Set<String> codes = ConcurrentHashMap.newKeySet();
  private final StoreGauges store;

  public WorkMetrics(MeterRegistry registry) {
    this.registry = registry;
    this.store = new StoreGauges(registry, this::bounded);
  }

  /** Adds what the worker of this process says about itself. */
  public WorkMetrics watch(Worker worker) {
    Gauge.builder(HEALTHY, worker, each -> each.health().isHealthy() ? 1 : 0)
        .description("1 while this worker takes Work")
        .register(registry);
    Gauge.builder(BUSY, worker, each -> busy(each.health()))
        .description("Share of this worker's places that are in use")
        .register(registry);
    return this;
  }

  private static double busy(WorkerHealth health) {
    return health.concurrency() == 0 ? 0 : (double) health.running() / health.concurrency();
  }

  /**
   * Adds what the store says about the Work of all tenants. A thread asks it every 15 seconds, or
   * less often when the answer takes long; a scrape asks nothing.
   */
  public WorkMetrics watch(WorkOperator operator) {
    store.start(operator);
    return this;
  }

  /** Shows the lost leases as 0, since an increase from nothing is no increase to Prometheus. */
  @Override
  public void onAttemptStarted(Event event) {
    timer(DELAY, "Time from due to begun", event).record(event.duration());
    leasesLost(event);
  }

  @Override
  public void onHandoff(Event event) {
    registry
        .counter(HANDOFFS, "contract", event.contract(), "code", bounded(event.code()))
        .increment();
  }

  @Override
  public void onAttemptFinished(Event event) {
    timer(DURATION, "Time that executors took", event).record(event.duration());
  }

  @Override
  public void onLeaseLost(Event event) {
    leasesLost(event).increment();
  }

  private Counter leasesLost(Event event) {
    return registry.counter(LEASES_LOST, "contract", event.contract());
  }

  @Override
  public void onOutcomeRecorded(Event event) {
    String outcome = event.state().map(WorkMetrics::outcome).orElse("unknown");
    registry
        .counter(
            ATTEMPTS,
            "contract",
            event.contract(),
            "outcome",
            outcome,
            "code",
            bounded(event.code()))
        .increment();
  }

  private static String outcome(WorkState state) {
    return state == WorkState.READY ? "retried" : state.name().toLowerCase(Locale.ROOT);
  }

  private Timer timer(String name, String description, Event event) {
    return Timer.builder(name)
        .description(description)
        .tag("contract", event.contract())
        .serviceLevelObjectives(BUCKETS)
        .register(registry);
  }

  private String bounded(Optional<String> code) {
    if (code.isEmpty()) {
      return "none";
    }
    String text = code.get();
    if (codes.contains(text)) {
      return text;
    }
    return codes.size() < MOST_CODES && codes.add(text) ? text : "other";
  }

  /** Stops asking the store. */
  @Override
  public void close() {
    store.close();
  }
}
