package dev.handofffence.test.soak;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;

import dev.handofffence.Evidence;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.test.soak.Account.Operation;
import dev.handofffence.test.soak.Order.Response;
import dev.handofffence.test.soak.Order.Stall;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * One iteration of the soak test. It runs each fault scenario once, in random order and with random
 * application and operator activity in between. It then stops injecting faults and checks that all
 * jobs can finish.
 */
final class Round {

  private static final List<ProviderSafety> SAFETY_MODES = List.of(ProviderSafety.values());

  /**
   * The delays to pick from at random. They include values below and above two thresholds: the
   * lease duration (30 minutes) and the time for which the provider remembers a provider key (1,440
   * minutes).
   */
  private static final List<Integer> DELAYS_IN_MINUTES =
      List.of(1, 35, 35, 180, 720, 1_350, 1_500, 4_400);

  private static final int MAX_DAYS_TO_FINISH = 12;

  private final Shop shop;
  private final Oracle oracle;
  private final Operator operator;
  private final Failovers failovers;

  Round(Shop shop) {
    this.shop = shop;
    this.oracle = new Oracle(shop);
    this.operator = new Operator(shop);
    this.failovers = new Failovers(shop);
  }

  void run() {
    shop.registerWorker();
    List<Runnable> scenarios =
        new ArrayList<>(
            List.of(
                this::expiredKey,
                this::lateOutcomes,
                this::carelessRetry,
                this::changingDeclarations,
                this::reorderedWebhooks,
                this::lostCommits,
                this::lostEnqueues,
                this::outage));
    for (Witnesses.Sender sender : Witnesses.Sender.values()) {
      scenarios.add(() -> witnesses(sender));
    }
    Collections.shuffle(scenarios, shop.random);
    for (Runnable scenario : scenarios) {
      traffic();
      // The scenarios expect new jobs to run immediately, which a replay period can prevent.
      // Skip one hour to end any such period. That is enough because all earlier failovers have
      // been acknowledged (marked as reviewed), which shortens their replay periods to one hour.
      shop.advanceTime(Duration.ofHours(1));
      scenario.run();
      oracle.check();
    }
    finish();
  }

  /**
   * Loses the response to a charge, and lets the provider forget the provider key before the job
   * can be retried.
   */
  private void expiredKey() {
    Order order = shop.createOrder(PROVIDER_KEYED, Response.LOST_RESPONSE);
    shop.runWorker();
    shop.advanceTime(Duration.ofHours(25));
    if (shop.random.nextBoolean()) {
      operator.retry(shop.job(order));
    } else {
      shop.advanceTime(Duration.ofDays(3));
    }
    shop.runWorker();
  }

  /**
   * Stalls attempts until their leases have expired, so that they report late outcomes. In the
   * meantime, the operator resolves one of the jobs incorrectly.
   */
  private void lateOutcomes() {
    runDueJobs();
    for (Stall stall : Stall.values()) {
      shop.createOrder(MANUAL_RESOLUTION).stall = stall;
    }
    Order mistaken = shop.createOrder(MANUAL_RESOLUTION);
    whileStalled(
        Stall.values().length + 1,
        () -> {
          expireLeases();
          oracle.check();
          mistaken.wronglyResolved = true;
          shop.operator.resolve(
              WorkFilter.byKey(mistaken.key), Evidence.rejected("mistake"), Operator.AUDIT);
        });
  }

  /** Runs the due jobs, so that a worker that starts next claims only new ones. */
  private void runDueJobs() {
    shop.runWorker(); // reconcilers may find that jobs had no effect
    shop.runWorker();
  }

  /** Loses responses, and lets the next releases retry the jobs with other declarations. */
  private void changingDeclarations() {
    for (int release = 0; release < 3; release++) {
      for (Deployment deployment : shop.changingDeployments()) {
        shop.createOrder(deployment, Response.LOST_RESPONSE, Response.LOST_RESPONSE);
        createRandomOrder(deployment);
      }
      shop.runWorker();
      shop.deployRandomRelease();
      shop.advanceTime(Duration.ofMinutes(shop.pickRandom(List.of(35, 180))));
      oracle.check();
    }
    shop.runWorker();
  }

  /**
   * Gives jobs several operations, whose webhooks arrive in any order. In between, the operator
   * retries the declined jobs and resolves jobs in bulk.
   */
  private void reorderedWebhooks() {
    List<Response> responses =
        List.of(Response.DECLINED, Response.LOST_DECLINE, Response.PENDING, Response.LOST_PENDING);
    for (Deployment deployment : shop.deployments) {
      shop.createOrder(deployment, shop.pickRandom(responses), shop.pickRandom(responses))
              .hasEarlyWebhooks =
          shop.random.nextBoolean();
    }
    for (int pass = 0; pass < 3; pass++) {
      shop.runWorker();
      shop.webhooks.deliverSome();
      oracle.check();
      shop.advanceTime(Duration.ofMinutes(shop.pickRandom(DELAYS_IN_MINUTES)));
      operator.resolveAll();
      oracle.check();
      operator.retryAll(WorkFilter.byState(WorkState.FAILED).includingRejected());
      oracle.check();
    }
  }

  /**
   * Previews a bulk retry with a dry run, cancels one of the jobs, and then runs the retry. The
   * retry must start neither the canceled job nor a job whose start time is in the future.
   */
  private void carelessRetry() {
    shop.createDelayedOrder(shop.stable(PROVIDER_KEYED), Duration.ofDays(3));
    Order canceled = shop.createOrder(PROVIDER_KEYED, Response.UNREACHABLE);
    Order changed = shop.createOrder(PROVIDER_KEYED, Response.UNREACHABLE);
    shop.runWorker();
    operator.preview(WorkFilter.all());
    shop.cancel(canceled);
    operator.retry(shop.job(changed));
    operator.confirmPreview();
    operator.retryAll(WorkFilter.all());
    shop.runWorker();
  }

  /** Performs a failover that loses attempts, new jobs and an operator's retries. */
  private void lostCommits() {
    Order delayed = shop.createOrder(shop.pickRandom(SAFETY_MODES), Response.UNREACHABLE);
    Order declined = shop.createOrder(MANUAL_RESOLUTION, Response.DECLINED);
    Order pending = shop.createOrder(shop.pickRandom(SAFETY_MODES), Response.PENDING);
    shop.runWorker();
    SAFETY_MODES.forEach(shop::createOrder);
    Order revoked = shop.createOrder(shop.pickRandom(SAFETY_MODES));
    failovers.lossy(
        Duration.ZERO,
        () -> {
          SAFETY_MODES.forEach(shop::createOrder);
          shop.createOrder(PROVIDER_KEYED).losesItsKey = true;
          for (Operation operation : pending.account.operations()) {
            shop.webhooks.settle(pending, operation, shop.random);
            shop.webhooks.deliver(pending, operation, shop.random);
          }
          Stream.of(delayed, declined, pending).map(shop::job).forEach(operator::retry);
          shop.runWorker();
          traffic();
          revoked.denied = true;
        });
    shop.webhooks.deliverForeign(revoked);
  }

  /**
   * Performs a failover that loses jobs after they have run, so that the application enqueues them
   * again. When a worker next runs, the new jobs are only 20 hours old. However, the original
   * charges are 25 hours old, so the provider has forgotten their provider keys, which it keeps for
   * 24 hours.
   */
  private void lostEnqueues() {
    failovers.lossy(
        Duration.ofHours(20),
        () -> {
          SAFETY_MODES.forEach(shop::createOrder);
          List<Order> revoked = SAFETY_MODES.stream().map(shop::createOrder).toList();
          shop.runWorker();
          revoked.forEach(order -> order.denied = true);
          shop.advanceTime(Duration.ofHours(5));
        });
  }

  /**
   * Interrupts running attempts with a randomly chosen fault: a failover, a database crash or lease
   * expiry.
   */
  private void outage() {
    runDueJobs();
    shop.deployments.forEach(this::createRandomOrder);
    shop.deployments.forEach(this::createRandomOrder);
    whileStalled(
        8,
        () -> {
          switch (shop.random.nextInt(5)) {
            case 0 -> failovers.synchronous(this::traffic);
            case 1 -> failovers.lossless(this::traffic);
            case 2 ->
                failovers.lossy(
                    Duration.ofMinutes(shop.pickRandom(DELAYS_IN_MINUTES)), this::traffic);
            case 3 -> {
              shop.log("the server crashes");
              shop.count("server crashes", 1);
              shop.database.crashAndRestart();
            }
            default -> expireLeases();
          }
          traffic();
        });
  }

  private void witnesses(Witnesses.Sender sender) {
    // The background workers must find nothing to do before replication stops.
    runDueJobs();
    runDueJobs();
    new Witnesses(shop, failovers).failOver(sender);
  }

  /** Runs the given events while a worker has the given number of blocked attempts. */
  private void whileStalled(int attempts, Runnable events) {
    shop.log("a worker stalls");
    StalledWorker worker = new StalledWorker(shop, attempts);
    try {
      events.run();
      oracle.check();
    } finally {
      shop.log("the stalled worker resumes");
      worker.resume();
    }
  }

  private void expireLeases() {
    shop.advanceTime(Deployment.LEASE.plusMinutes(1));
    shop.runWorker();
  }

  /**
   * Creates random orders and then performs random actions. Checks the library's guarantees after
   * each action. An action that needs an order uses one of the newest orders.
   */
  private void traffic() {
    shop.deployments.forEach(this::createRandomOrder);
    for (int step = 0; step < 10; step++) {
      Order order = shop.pickRandom(shop.recentOrders());
      switch (shop.random.nextInt(22)) {
        case 0, 1 -> shop.cancel(order);
        case 2, 3, 4 -> shop.webhooks.deliverSome();
        case 5 -> shop.webhooks.deliverForeign(order);
        case 6 -> shop.webhooks.payElsewhere();
        case 7 -> order.denied = !order.denied;
        case 8 ->
            shop.createDelayedOrder(
                shop.pickRandom(shop.deployments),
                Duration.ofMinutes(shop.pickRandom(DELAYS_IN_MINUTES)));
        case 9 -> shop.deployRandomRelease();
        case 10, 11, 12 -> shop.advanceTime(Duration.ofMinutes(shop.pickRandom(DELAYS_IN_MINUTES)));
        case 13, 14, 15, 16 -> operator.runRandomCommand();
        default -> shop.runWorker();
      }
      oracle.check();
    }
  }

  private void createRandomOrder(Deployment deployment) {
    Response[] responses =
        Stream.generate(() -> shop.pickRandom(List.of(Response.values())))
            .limit(1L + shop.random.nextInt(3))
            .toArray(Response[]::new);
    Order order = shop.createOrder(deployment, responses);
    order.stall = shop.pickRandom(List.of(Stall.values()));
    order.hasEarlyWebhooks = shop.random.nextInt(4) == 0;
  }

  /** Stops injecting faults, and resolves and retries jobs until all of them have finished. */
  private void finish() {
    shop.log("the faults end");
    for (Order order : shop.orders) {
      order.denied = false;
      order.responses.clear();
      order.account.operations().forEach(each -> shop.webhooks.settle(order, each, shop.random));
    }
    shop.deployments.forEach(deployment -> deployment.hasCallback = true);
    for (int day = 0;
        day < MAX_DAYS_TO_FINISH && !shop.jobs().values().stream().allMatch(oracle::isFinished);
        day++) {
      shop.advanceTime(Duration.ofHours(25));
      shop.jobs().values().forEach(operator::resolve);
      oracle.check();
      shop.jobs().values().forEach(operator::retry);
      shop.runWorker();
      oracle.check();
    }
    shop.advanceTime(Duration.ofHours(1)); // ends the claims on callbacks that a crash interrupted
    shop.runWorker();
    oracle.check();
    oracle.checkFinished();
  }
}
