package dev.handofffence.test.soak;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;

import dev.handofffence.Evidence;
import dev.handofffence.ProviderSafety;
import dev.handofffence.operator.WorkFilter;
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
    this.failovers = new Failovers(shop, operator);
  }

  void run() {
    shop.registerWorker();
    List<Runnable> scenarios =
        new ArrayList<>(
            List.of(
                this::expiredKey,
                this::lateOutcomes,
                this::carelessRetry,
                this::lostCommits,
                this::lostEnqueues,
                this::outage));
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
    // Run all due jobs first, so that the stalled worker claims only the new ones. During the
    // first call, reconcilers may resolve jobs as not applied. The second call runs those jobs.
    shop.runWorker();
    shop.runWorker();
    for (Stall stall : Stall.values()) {
      shop.createOrder(MANUAL_RESOLUTION).stall = stall;
    }
    Order wronglyResolved = shop.createOrder(MANUAL_RESOLUTION);
    whileStalled(
        Stall.values().length + 1,
        () -> {
          expireLeases();
          oracle.check();
          shop.operator.resolve(
              WorkFilter.byKey(wronglyResolved.key), Evidence.rejected("mistake"), Operator.AUDIT);
        });
  }

  /**
   * Previews a bulk retry with a dry run, cancels one of the jobs, and then runs the retry. The
   * retry must start neither the canceled job nor a job whose start time is in the future.
   */
  private void carelessRetry() {
    shop.createDelayedOrder(PROVIDER_KEYED, Duration.ofDays(3));
    Order canceled = shop.createOrder(PROVIDER_KEYED, Response.UNREACHABLE);
    shop.runWorker();
    operator.preview(WorkFilter.all());
    shop.cancel(canceled);
    operator.confirmPreview();
    operator.retryAll(WorkFilter.all());
    shop.runWorker();
  }

  /** Performs a failover that loses attempts, new jobs and an operator's retry. */
  private void lostCommits() {
    Order delayed = shop.createOrder(shop.pickRandom(SAFETY_MODES), Response.UNREACHABLE);
    shop.runWorker();
    SAFETY_MODES.forEach(shop::createOrder);
    Order revoked = shop.createOrder(shop.pickRandom(SAFETY_MODES));
    failovers.lossy(
        Duration.ZERO,
        () -> {
          SAFETY_MODES.forEach(shop::createOrder);
          operator.retry(shop.job(delayed));
          shop.runWorker();
          traffic();
          revoked.denied = true;
        });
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
    SAFETY_MODES.forEach(this::createRandomOrder);
    SAFETY_MODES.forEach(this::createRandomOrder);
    whileStalled(
        6,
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

  /** Runs the given events while a worker has the given number of blocked attempts. */
  private void whileStalled(int attempts, Runnable events) {
    shop.log("a worker stalls");
    StalledWorker worker = new StalledWorker(shop, attempts);
    try {
      events.run();
    } finally {
      shop.log("the stalled worker resumes");
      worker.resume();
    }
  }

  private void expireLeases() {
    shop.advanceTime(Charge.LEASE.plusMinutes(1));
    shop.runWorker();
  }

  /**
   * Creates random orders and then performs random actions. Checks the library's guarantees after
   * each action. An action that needs an order uses one of the 16 newest orders.
   */
  private void traffic() {
    SAFETY_MODES.forEach(this::createRandomOrder);
    for (int step = 0; step < 8; step++) {
      Order order =
          shop.pickRandom(
              shop.orders.subList(Math.max(0, shop.orders.size() - 16), shop.orders.size()));
      switch (shop.random.nextInt(14)) {
        case 0 -> shop.cancel(order);
        case 1 -> shop.deliverWebhook(order);
        case 2 -> order.denied = !order.denied;
        case 3 ->
            shop.createDelayedOrder(
                shop.pickRandom(SAFETY_MODES),
                Duration.ofMinutes(shop.pickRandom(DELAYS_IN_MINUTES)));
        case 4, 5 -> shop.advanceTime(Duration.ofMinutes(shop.pickRandom(DELAYS_IN_MINUTES)));
        case 6, 7, 8, 9 -> operator.runRandomCommand();
        default -> shop.runWorker();
      }
      oracle.check();
    }
  }

  private void createRandomOrder(ProviderSafety safety) {
    Response[] responses =
        Stream.generate(() -> shop.pickRandom(List.of(Response.values())))
            .limit(1L + shop.random.nextInt(3))
            .toArray(Response[]::new);
    shop.createOrder(safety, responses).stall = shop.pickRandom(List.of(Stall.values()));
  }

  /** Stops injecting faults, and resolves and retries jobs until all of them have finished. */
  private void finish() {
    shop.log("the faults end");
    for (Order order : shop.orders) {
      order.denied = false;
      order.responses.clear();
    }
    for (int day = 0;
        day < MAX_DAYS_TO_FINISH && !shop.jobs().values().stream().allMatch(oracle::isFinished);
        day++) {
      shop.advanceTime(Duration.ofHours(25));
      shop.jobs().values().forEach(operator::resolve);
      shop.jobs().values().forEach(operator::retry);
      shop.runWorker();
      oracle.check();
    }
    oracle.checkFinished();
  }
}
