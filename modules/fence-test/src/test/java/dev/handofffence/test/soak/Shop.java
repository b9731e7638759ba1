package dev.handofffence.test.soak;

import dev.handofffence.Evidence;
import dev.handofffence.OutcomeStatus;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkRequest;
import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import dev.handofffence.test.soak.Order.Response;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The simulated application in one iteration ({@link Round}) of the soak test. It creates orders,
 * enqueues their charges, runs workers and keeps the simulated clock.
 */
final class Shop {

  private static final List<RetryPolicy> POLICIES =
      List.of(
          RetryPolicy.during(Duration.ofDays(1))
              .backoff(Duration.ofMinutes(20), Duration.ofHours(1)),
          RetryPolicy.maxAttempts(2).backoff(Duration.ofHours(2), Duration.ofHours(9)),
          RetryPolicy.schedule(List.of(Duration.ZERO, Duration.ofDays(3), Duration.ofDays(7))));

  final Database database;
  final WorkQueue queue;
  final WorkOperator operator;
  final Random random;
  final List<Order> orders = new CopyOnWriteArrayList<>();
  final Queue<String> log = new ConcurrentLinkedQueue<>();

  /** The simulated clock: the time since the start of the round. */
  volatile Duration now = Duration.ZERO;

  Duration replayPeriodEnd = Duration.ZERO;
  final boolean reconcilesKeyedJobs;

  /** Event counts by name, which are summed over all rounds for the final report. */
  private final Map<String, Long> totals;

  private final Map<String, UUID> jobIds = new ConcurrentHashMap<>();
  private final Worker.Builder healthyWorker;

  Shop(Database database, long seed, Map<String, Long> totals) {
    this.database = database;
    this.queue = WorkQueue.of(database.pool);
    this.operator = WorkOperator.of(database.pool);
    this.random = new Random(seed);
    this.totals = totals;
    this.reconcilesKeyedJobs = random.nextBoolean();
    this.healthyWorker = worker(Optional.empty()).concurrency(3);
  }

  /**
   * Configures a worker for all contracts. If {@code pause} is present, each attempt calls that
   * blocking callback to simulate an unresponsive worker.
   */
  Worker.Builder worker(Optional<Runnable> pause) {
    Worker.Builder worker = Worker.builder(queue);
    for (ProviderSafety safety : ProviderSafety.values()) {
      Charge charge = new Charge(Charge.contract(safety), this, pause);
      boolean reconciles = reconcilesKeyedJobs || safety != ProviderSafety.PROVIDER_KEYED;
      worker = worker.register(reconciles ? charge : charge.withoutReconciler());
    }
    return worker;
  }

  /**
   * Runs a background worker until it has sent a heartbeat. The heartbeat records which contracts
   * have a reconciler. The rest of the test uses {@code runOnce}, which sends no heartbeats.
   */
  void registerWorker() {
    log(reconcilesKeyedJobs ? "keyed jobs have a reconciler" : "keyed jobs have no reconciler");
    Worker worker = worker(Optional.empty()).start();
    try (worker) {
      database.awaitHeartbeat();
    }
  }

  void runWorker() {
    healthyWorker
        .runOnce(1_000, Simulation.TIMEOUT)
        .stoppedBy()
        .ifPresent(
            problem -> {
              throw new IllegalStateException("The worker stopped: " + problem);
            });
  }

  void advanceTime(Duration time) {
    database.advanceTime(time);
    orders.forEach(order -> order.provider.advance(time));
    now = now.plus(time);
  }

  /** Creates an order that is due immediately. Its first provider calls get the given responses. */
  Order createOrder(ProviderSafety safety, Response... responses) {
    Order order = createDelayedOrder(safety, Duration.ZERO);
    order.responses.addAll(List.of(responses));
    return order;
  }

  Order createDelayedOrder(ProviderSafety safety, Duration delay) {
    Order order = new Order("order-%03d".formatted(orders.size()), safety, now.plus(delay));
    order.enqueuedInReplayPeriod = now.compareTo(replayPeriodEnd) < 0;
    orders.add(order);
    enqueue(order);
    count("orders", 1);
    return order;
  }

  /** Enqueues the order's job, either for the first time or after a failover has lost it. */
  void enqueue(Order order) {
    log(order.key + " is enqueued");
    WorkRequest<String, String> request = order.contract().request(order.key, "19.99 EUR");
    Duration delay = order.startTime.minus(now);
    if (order.startTime.compareTo(now) > 0) {
      request = request.delay(delay);
    } else if (!jobIds.containsKey(order.key)) {
      request = request.retryPolicy(pickRandom(POLICIES));
    }
    jobIds.put(order.key, queue.enqueueAndCommit(request).workId());
  }

  /** Returns whether this is the order's latest job, as opposed to one that a failover lost. */
  boolean isCurrentJob(Order order, UUID job) {
    return job.equals(jobIds.get(order.key));
  }

  void cancel(Order order) {
    if (!job(order).state().isTerminal() && order.chargesAtCancellation.isEmpty()) {
      log(order.key + " is canceled");
      queue.cancel(order.contract(), order.key);
      order.chargesAtCancellation = OptionalInt.of(order.charges());
    }
  }

  void deliverWebhook(Order order) {
    if (order.charges() > 0 && job(order).state() != WorkState.LEASED) {
      OutcomeStatus status =
          queue.complete(
              order.contract(),
              job(order).providerKey(),
              order.receipt(),
              Evidence.applied(order.receipt()));
      log(order.key + " gets a webhook: " + status);
      order.successReported = true;
      count("webhooks", 1);
    }
  }

  Order order(String key) {
    return orders.stream().filter(order -> order.key.equals(key)).findAny().orElseThrow();
  }

  WorkView job(Order order) {
    return operator.list(WorkFilter.byKey(order.key), 1).get(0);
  }

  /** Returns all jobs by key. */
  Map<String, WorkView> jobs() {
    Map<String, WorkView> jobs = new TreeMap<>();
    operator.list(WorkFilter.all(), 1_000).forEach(job -> jobs.put(job.key(), job));
    return jobs;
  }

  <T> T pickRandom(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  void log(String event) {
    log.add(now + " " + event);
  }

  void count(String name, long amount) {
    totals.merge(name, amount, Long::sum);
  }
}
