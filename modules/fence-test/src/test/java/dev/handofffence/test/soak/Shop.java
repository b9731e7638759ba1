package dev.handofffence.test.soak;

import dev.handofffence.Effect;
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
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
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
          Deployment.RETRY_POLICY,
          RetryPolicy.maxAttempts(2).backoff(Duration.ofHours(2), Duration.ofHours(9)),
          RetryPolicy.schedule(List.of(Duration.ZERO, Duration.ofDays(3), Duration.ofDays(7))));

  /** A callback's declaration outlives its last worker by seven days. */
  private static final Duration MAX_TIME_WITHOUT_CALLBACK = Duration.ofDays(6);

  final Database database;
  final WorkQueue queue;
  final WorkOperator operator;
  final Random random;
  final Webhooks webhooks = new Webhooks(this);
  final List<Order> orders = new CopyOnWriteArrayList<>();

  /** The orders that a failover lost, and whose keys now belong to other orders. */
  final List<Order> abandonedOrders = new ArrayList<>();

  final List<Deployment> deployments = new ArrayList<>();
  final Queue<String> log = new ConcurrentLinkedQueue<>();

  /** The simulated clock: the time since the start of the round. */
  volatile Duration now = Duration.ZERO;

  /** Whether a failover will lose what is committed now. */
  volatile boolean isReplicationStopped;

  /** The latest end of the replay period of contracts other than RECONCILE_BEFORE_RETRY. */
  Duration replayPeriodEnd = Duration.ZERO;

  boolean hasUnacknowledgedFailover;

  /** Event counts by name, which are summed over all rounds for the final report. */
  private final Map<String, Long> totals;

  /** One contract per safety, whose declaration never changes. */
  private final Map<ProviderSafety, Deployment> stable = new EnumMap<>(ProviderSafety.class);

  private final List<Deployment> changing = new ArrayList<>();
  private final Map<String, Order> ordersById = new ConcurrentHashMap<>();

  Shop(Database database, long seed, Map<String, Long> totals) {
    this.database = database;
    this.queue = WorkQueue.of(database.pool);
    this.operator = WorkOperator.of(database.pool);
    this.random = new Random(seed);
    this.totals = totals;
    boolean reconcilesKeyedJobs = random.nextBoolean();
    log(reconcilesKeyedJobs ? "keyed jobs have a reconciler" : "keyed jobs have no reconciler");
    for (ProviderSafety safety : ProviderSafety.values()) {
      boolean reconciles = reconcilesKeyedJobs || safety != ProviderSafety.PROVIDER_KEYED;
      String name = safety.name().toLowerCase(Locale.ROOT);
      stable.put(safety, new Deployment(name, Terms.of(safety), reconciles));
    }
    changing.add(new Deployment("changing", pickRandom(Terms.ALL), true));
    changing.add(new Deployment("callback-added", pickRandom(Terms.ALL), true));
    changing.get(1).hasCallback = false;
    deployments.addAll(stable.values());
    deployments.addAll(changing);
  }

  Deployment stable(ProviderSafety safety) {
    return Objects.requireNonNull(stable.get(safety));
  }

  boolean isStable(Deployment deployment) {
    return !changing.contains(deployment);
  }

  /** Deploys a release with other declarations. Workers that are running keep theirs. */
  void deployRandomRelease() {
    for (Deployment deployment : changing) {
      deploy(deployment, pickRandom(Terms.ALL));
      // A callback's first declaration counts only if no failover loses it.
      if (deployment.callbackDeclaredAt.isPresent() || !isReplicationStopped) {
        deployment.hasCallback = random.nextBoolean();
      }
    }
  }

  /**
   * Changes a contract's terms, unless the new ones would hide a lost attempt. A failover loses an
   * attempt's declaration with the attempt, and the library assumes the job's previous declaration.
   * A rollback to that one would resend a request that the provider cannot deduplicate.
   */
  void deploy(Deployment deployment, Terms terms) {
    boolean hidesLostAttempt =
        terms.deduplicates()
            && orders.stream()
                .filter(order -> order.deployment == deployment)
                .filter(
                    order ->
                        order.account.live().stream()
                            .anyMatch(each -> each.isUnrecorded && !each.terms.equals(terms)))
                .anyMatch(order -> isReplicationStopped || job(order).effect() != Effect.YES);
    if (!hidesLostAttempt) {
      log(deployment.name + " is now " + terms);
      count("deployments", 1);
      deployment.terms = terms;
    }
  }

  List<Deployment> changingDeployments() {
    return changing;
  }

  /**
   * Configures a worker of the current release. If {@code pause} is present, each attempt calls
   * that blocking callback to simulate an unresponsive worker.
   */
  Worker.Builder worker(Optional<Runnable> pause) {
    return worker(queue, pause);
  }

  Worker.Builder worker(WorkQueue source, Optional<Runnable> pause) {
    Worker.Builder worker = Worker.builder(source);
    for (Deployment deployment : deployments) {
      deployment.hasCallback |=
          deployment
              .callbackDeclaredAt
              .filter(at -> now.minus(at).compareTo(MAX_TIME_WITHOUT_CALLBACK) > 0)
              .isPresent();
      // A declaration that a failover may lose does not count.
      if (deployment.hasCallback && !isReplicationStopped) {
        if (deployment.callbackDeclaredAt.isEmpty()) {
          new Oracle(this).check(); // notes the jobs that have finished without a callback
        }
        deployment.callbackDeclaredAt = Optional.of(now);
      }
      worker = worker.register(Charge.of(deployment, this, pause));
    }
    return worker;
  }

  /**
   * Runs a background worker until it has sent a heartbeat. The heartbeat records which contracts
   * have a reconciler. The rest of the test uses {@code runOnce}, which sends no heartbeats.
   */
  void registerWorker() {
    Worker worker = worker(Optional.empty()).start();
    try (worker) {
      database.awaitHeartbeat();
    }
  }

  void runWorker() {
    worker(Optional.empty())
        .concurrency(3)
        .runOnce(1_000, Simulation.TIMEOUT)
        .stoppedBy()
        .ifPresent(
            problem -> {
              throw new IllegalStateException("The worker stopped: " + problem);
            });
    orders.forEach(order -> order.awaitsReview = false);
  }

  void advanceTime(Duration time) {
    database.advanceTime(time);
    now = now.plus(time);
  }

  Order createOrder(ProviderSafety safety, Response... responses) {
    return createOrder(stable(safety), responses);
  }

  /** Creates an order that is due immediately. Its first provider calls get the given responses. */
  Order createOrder(Deployment deployment, Response... responses) {
    Order order = createDelayedOrder(deployment, Duration.ZERO);
    order.responses.addAll(List.of(responses));
    return order;
  }

  Order createDelayedOrder(Deployment deployment, Duration delay) {
    return createOrder("order-%03d".formatted(ordersById.size()), deployment, delay);
  }

  private Order createOrder(String key, Deployment deployment, Duration delay) {
    Order order =
        new Order(
            "charge-" + ordersById.size(), key, deployment, now.plus(delay), random.nextLong());
    order.awaitsReview = hasUnacknowledgedFailover;
    order.enqueuedInReplayPeriod =
        now.compareTo(replayPeriodEnd) < 0
            || (hasUnacknowledgedFailover
                && deployment.terms.safety() == ProviderSafety.RECONCILE_BEFORE_RETRY);
    ordersById.put(order.id, order);
    orders.add(order);
    enqueue(order);
    count("orders", 1);
    return order;
  }

  /** Gives a lost order's key to a new order, as a sequence does that a failover has reset. */
  void reuseKey(Order lost) {
    log(lost.key + " now belongs to another customer");
    count("reused keys", 1);
    orders.remove(lost);
    abandonedOrders.add(lost);
    createOrder(lost.key, lost.deployment, Duration.ZERO).responses.add(Response.LOST_REQUEST);
  }

  /** Enqueues the order's job, either for the first time or after a failover has lost it. */
  void enqueue(Order order) {
    log(order.key + " is enqueued as " + order.deployment.terms);
    WorkRequest<String, String> request = order.contract().request(order.key, order.id);
    queue.enqueueAndCommit(
        order.startTime.compareTo(now) > 0
            ? request.delay(order.startTime.minus(now))
            : request.retryPolicy(pickRandom(POLICIES)));
  }

  void cancel(Order order) {
    WorkState state = job(order).state();
    log(order.key + " is canceled while " + state);
    count("cancellations, " + state, 1);
    queue.cancel(order.contract(), order.key);
    order.canceled = true;
  }

  /** Returns the order with the given {@linkplain Order#id ID}. */
  Order order(String id) {
    return Objects.requireNonNull(ordersById.get(id));
  }

  Order order(WorkView job) {
    return orders.stream().filter(order -> order.key.equals(job.key())).findAny().orElseThrow();
  }

  List<Order> recentOrders() {
    return List.copyOf(orders.subList(Math.max(0, orders.size() - 24), orders.size()));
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

  synchronized void count(String name, long amount) {
    totals.merge(name, amount, Long::sum);
  }
}
