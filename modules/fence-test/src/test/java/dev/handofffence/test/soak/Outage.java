package dev.handofffence.test.soak;

import dev.handofffence.WorkState;
import dev.handofffence.testing.LateRequest;
import dev.handofffence.testing.WireFault;
import dev.handofffence.testing.WirePoint;
import dev.handofffence.testing.WireProxy;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Makes a background worker give up on some statements, and delivers them late: one of each kind
 * while the worker runs, and another after it has stopped. The bank is healthy and no commit is
 * lost, so every order must be paid without an operator.
 */
record Outage(Shop shop) {

  private static final String COUNTER_UPDATE = "track_commit";

  /** Parts of the SQL of a counter update, a heartbeat, a claim and an outcome. */
  private static final List<String> STATEMENTS =
      List.of(
          COUNTER_UPDATE, "\"overdue_jobs\" = ", "allot_claims", "update \"durable\".\"permit\"");

  /** Longer than a lease, and than the first retry delay. */
  private static final Duration PAUSE = Duration.ofSeconds(40);

  void run() {
    int failovers = shop.operator().failovers().list().size();
    List<Order> orders = new ArrayList<>();
    try (WireProxy proxy = shop.database.startProxy();
        Worker worker = startWorker(proxy)) {
      Database.await("the worker to start", () -> worker.health().isHealthy());
      shop.journal.log("the network holds some statements");
      List<LateRequest> whileRunning = delayEachStatement(proxy);
      List<LateRequest> afterTheStop = delayEachStatement(proxy);
      orders.addAll(placeOrders());
      afterTheStop.forEach(LateRequest::awaitHeld);
      awaitTwoCounterUpdates(proxy);

      orders.addAll(placeOrders());
      deliver(whileRunning);
      awaitTwoCounterUpdates(proxy);

      if (!worker.drain(Simulation.TIMEOUT)) {
        throw new IllegalStateException("The worker did not stop");
      }
      orders.addAll(placeOrders());
      deliver(afterTheStop);
    }
    if (shop.operator().failovers().list().size() > failovers) {
      throw shop.journal.abort("a late statement was taken for a lost commit");
    }
    for (int i = 0; i < 2; i++) { // recovers the jobs of the late claims, and then runs them
      shop.database.clock.advance(PAUSE);
      shop.runWorker();
    }
    shop.oracle.check();
    for (Order order : orders) {
      boolean hasSucceeded = shop.oracle.job(order).orElseThrow().state() == WorkState.SUCCEEDED;
      shop.journal.require(hasSucceeded, order, "a late statement stopped a job");
    }
  }

  private Worker startWorker(WireProxy proxy) {
    return shop.worker(shop.connect(shop.database.through(proxy)), StalledWorker.Stall.NEVER)
        .concurrency(2)
        .heartbeatInterval(Duration.ofMillis(100))
        .pollInterval(Duration.ofMillis(20), Duration.ofMillis(200))
        .start();
  }

  private static List<LateRequest> delayEachStatement(WireProxy proxy) {
    return STATEMENTS.stream().map(text -> proxy.delay(sql -> sql.contains(text))).toList();
  }

  private List<Order> placeOrders() {
    List<Order> orders = shop.deployments.stream().map(shop::createOrder).toList();
    orders.forEach(order -> shop.enqueue(order, shop.request(order)));
    return orders;
  }

  /** The worker has the response to the first update when it makes the second. */
  private static void awaitTwoCounterUpdates(WireProxy proxy) {
    for (int i = 0; i < 2; i++) {
      try (WireFault next = proxy.hold(WirePoint.after(sql -> sql.contains(COUNTER_UPDATE)))) {
        next.awaitReached();
      }
    }
  }

  private void deliver(List<LateRequest> requests) {
    shop.journal.log("statements arrive late");
    shop.journal.count("statements that arrived late", requests.size());
    List<LateRequest> shuffled = new ArrayList<>(requests);
    Collections.shuffle(shuffled, shop.random);
    shuffled.forEach(LateRequest::deliver);
  }
}
