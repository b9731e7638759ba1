package dev.handofffence.test.soak;

import dev.handofffence.Effect;
import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkView;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Gives some orders one deadline, and lets it pass while a few of them are being authorized or
 * sent. The bank is healthy, so every send in flight must succeed, and all other orders must
 * expire.
 */
record CutOff(Shop shop) {

  /** The clock jumps by up to this much, which must leave the workers time to renew a lease. */
  private static final Duration TIME_LEFT = Duration.ofSeconds(10);

  private static final int WORKERS = 3;

  void run() {
    Instant deadline = shop.now().plus(TIME_LEFT);
    List<Order> orders = shop.deployments.stream().map(shop::createOrder).toList();
    orders.forEach(order -> shop.enqueue(order, shop.request(order).deadline(deadline)));
    Stream.generate(() -> new StalledWorker(shop)).limit(WORKERS).forEach(shop.stalledWorkers::add);
    List<Order> inFlight =
        shop.stalledWorkers.stream().flatMap(each -> each.orderInFlight().stream()).toList();

    shop.journal.log("the deadline passes");
    Duration left = Duration.between(shop.now(), deadline);
    shop.database.clock.advance(left.isNegative() ? Duration.ZERO : left);
    shop.runWorker();
    shop.oracle.check();
    for (Order order : inFlight) {
      shop.journal.count("sends during which a deadline passed");
      boolean isLeased = job(order).state() == WorkState.LEASED;
      shop.journal.require(isLeased, order, "a deadline ended a send in flight");
    }

    shop.resumeStalledWorkers();
    shop.oracle.check();
    for (Order order : orders) {
      if (inFlight.contains(order)) {
        boolean isKnown = job(order).effect() == Effect.YES;
        shop.journal.require(isKnown, order, "a deadline ended a send in flight");
      } else {
        boolean hasCode = job(order).code().equals(Optional.of("deadline_passed"));
        shop.journal.require(!order.isPaid(), order, "sent after its deadline");
        shop.journal.require(hasCode, order, "an expired job has another code");
      }
    }
  }

  private WorkView job(Order order) {
    return shop.oracle.job(order).orElseThrow();
  }
}
