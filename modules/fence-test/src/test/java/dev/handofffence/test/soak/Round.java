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
 * Runs every fault scenario once, in random order and among random events, then finishes all jobs.
 */
final class Round {

  private static final List<ProviderSafety> SAFETIES = List.of(ProviderSafety.values());
  private static final List<Integer> MINUTES = List.of(1, 35, 35, 180, 720, 1_350, 1_500, 4_400);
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
      shop.advanceTime(Duration.ofHours(1)); // in a replay period, new jobs might not be due
      scenario.run();
      oracle.check();
    }
    finish();
  }

  private void expiredKey() {
    Order order = shop.place(PROVIDER_KEYED, Response.LOST_RESPONSE);
    shop.runWorker();
    shop.advanceTime(Duration.ofHours(25));
    if (shop.random.nextBoolean()) {
      operator.retry(shop.job(order));
    } else {
      shop.advanceTime(Duration.ofDays(3));
    }
    shop.runWorker();
  }

  private void lateOutcomes() {
    shop.runWorker();
    shop.runWorker(); // runs the jobs that reconcilers resolved as not applied
    for (Stall stall : Stall.values()) {
      shop.place(MANUAL_RESOLUTION).stall = stall;
    }
    Order misjudged = shop.place(MANUAL_RESOLUTION);
    whileStalled(
        Stall.values().length + 1,
        () -> {
          expireLeases();
          oracle.check();
          shop.operator.resolve(
              WorkFilter.byKey(misjudged.key), Evidence.rejected("mistake"), Operator.AUDIT);
        });
  }

  private void carelessRetry() {
    shop.schedule(PROVIDER_KEYED, Duration.ofDays(3));
    Order canceled = shop.place(PROVIDER_KEYED, Response.UNREACHABLE);
    shop.runWorker();
    operator.preview(WorkFilter.all());
    shop.cancel(canceled);
    operator.confirm();
    operator.retryAll(WorkFilter.all());
    shop.runWorker();
  }

  private void lostCommits() {
    Order delayed = shop.place(shop.pickRandom(SAFETIES), Response.UNREACHABLE);
    shop.runWorker();
    SAFETIES.forEach(shop::place);
    Order revoked = shop.place(shop.pickRandom(SAFETIES));
    failovers.lossy(
        Duration.ZERO,
        () -> {
          SAFETIES.forEach(shop::place);
          operator.retry(shop.job(delayed));
          shop.runWorker();
          traffic();
          revoked.denied = true;
        });
  }

  /**
   * Clients repeat jobs that a failover lost. When workers return, the provider has forgotten the
   * keys, although the new jobs are younger than the idempotency window.
   */
  private void lostEnqueues() {
    failovers.lossy(
        Duration.ofHours(20),
        () -> {
          SAFETIES.forEach(shop::place);
          List<Order> revoked = SAFETIES.stream().map(shop::place).toList();
          shop.runWorker();
          revoked.forEach(order -> order.denied = true);
          shop.advanceTime(Duration.ofHours(5));
        });
  }

  /** Interrupts running attempts with a random outage. */
  private void outage() {
    SAFETIES.forEach(this::placeRandom);
    SAFETIES.forEach(this::placeRandom);
    whileStalled(
        6,
        () -> {
          switch (shop.random.nextInt(5)) {
            case 0 -> failovers.synchronous(this::traffic);
            case 1 -> failovers.lossless(this::traffic);
            case 2 -> failovers.lossy(Duration.ofMinutes(shop.pickRandom(MINUTES)), this::traffic);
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

  private void traffic() {
    SAFETIES.forEach(this::placeRandom);
    for (int step = 0; step < 8; step++) {
      Order order =
          shop.pickRandom(
              shop.orders.subList(Math.max(0, shop.orders.size() - 16), shop.orders.size()));
      switch (shop.random.nextInt(14)) {
        case 0 -> shop.cancel(order);
        case 1 -> shop.deliverWebhook(order);
        case 2 -> order.denied = !order.denied;
        case 3 ->
            shop.schedule(shop.pickRandom(SAFETIES), Duration.ofMinutes(shop.pickRandom(MINUTES)));
        case 4, 5 -> shop.advanceTime(Duration.ofMinutes(shop.pickRandom(MINUTES)));
        case 6, 7, 8, 9 -> operator.act();
        default -> shop.runWorker();
      }
      oracle.check();
    }
  }

  private void placeRandom(ProviderSafety safety) {
    Response[] responses =
        Stream.generate(() -> shop.pickRandom(List.of(Response.values())))
            .limit(1L + shop.random.nextInt(3))
            .toArray(Response[]::new);
    shop.place(safety, responses).stall = shop.pickRandom(List.of(Stall.values()));
  }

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
