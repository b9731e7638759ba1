package dev.handofffence.test.soak;

import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FailoverView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Promotes a standby while background workers survive, die or restart. The test knows what was
 * really lost. The standby is asynchronous, so the workers must never confirm the failover, even if
 * synchronous replication is declared.
 */
record Confirmations(Shop shop) {

  /** Who charges orders after replication has stopped. */
  enum Sender {
    NOBODY,
    /** The workers that the standby knows. */
    KNOWN_WORKERS,
    /** A worker that starts after replication has stopped. */
    NEWCOMER
  }

  private static final Duration DELAY = Duration.ofMinutes(5);

  /** Somewhat more than the time between the counter updates that follow a failover. */
  private static final Duration UPDATE_INTERVAL = Duration.ofMillis(1_500);

  void failOver(Sender sender) {
    boolean isDeclared = shop.random.nextBoolean();
    shop.hasFaults = false;
    shop.store().declareSynchronousReplication(isDeclared, AuditInfo.reason("test").actor("olga"));
    shop.database.startStandby();
    List<Instance> known = new ArrayList<>();
    for (int i = shop.random.nextInt(2); i >= 0; i--) {
      known.add(new Instance(shop, "worker-" + i));
    }
    if (sender != Sender.KNOWN_WORKERS) {
      known.forEach(Instance::cut);
    }
    Duration delay = sender == Sender.KNOWN_WORKERS ? DELAY : Duration.ZERO;
    List<Order> orders = shop.deployments.stream().map(shop::createOrder).toList();
    orders.forEach(order -> shop.enqueue(order, shop.request(order).delay(delay)));
    shop.database.clock.advance(
        Duration.ofSeconds(10)); // the orders must stay older than the failover
    shop.failovers.stopReplication();

    List<Instance> instances = new ArrayList<>(known);
    if (sender == Sender.NEWCOMER) {
      instances.add(0, new Instance(shop, "newcomer"));
    }
    if (sender == Sender.KNOWN_WORKERS) {
      shop.database.clock.advance(delay);
    }
    if (sender != Sender.NOBODY) {
      int charges = 1 + shop.random.nextInt(orders.size());
      Database.await("charges", () -> orders.stream().filter(Order::isPaid).count() >= charges);
    }
    instances.forEach(Instance::cut);
    List<Instance> survivors = new ArrayList<>();
    for (Instance instance : instances) {
      if (shop.random.nextInt(known.contains(instance) ? 4 : 2) > 0) {
        survivors.add(instance);
      } else {
        instance.kill();
      }
    }
    shop.failovers.promote("with known workers");

    hear(survivors, /* restarts= */ survivors.isEmpty() || shop.random.nextBoolean());
    FailoverView failover = shop.failovers.latest();
    shop.journal.count("failovers with known workers, sent by " + sender);
    if (failover.hasIntactSends() || failover.acknowledgedAt().isPresent()) {
      throw shop.journal.abort("a wrong conclusion from the workers: " + failover);
    }

    shop.runWorker();
    shop.oracle.check();
    shop.operator().failovers().acknowledge(failover.id(), Operator.AUDIT);
    shop.store().declareSynchronousReplication(false, AuditInfo.reason("test").actor("olga"));
    shop.hasFaults = true;
  }

  /** Lets the survivors answer, one after the other, and gives them time for a conclusion. */
  private void hear(List<Instance> survivors, boolean restarts) {
    List<Instance> running = new ArrayList<>(survivors);
    if (restarts) {
      shop.journal.count("workers that restarted");
      running.add(new Instance(shop, "restarted"));
    }
    for (Instance survivor : survivors) {
      survivor.reconnect();
      Database.await("the answer of " + survivor.name, () -> hasAnswered(survivor));
    }
    shop.database.clock.advance(Duration.ofSeconds(10)); // the delay before a conclusion
    LockSupport.parkNanos(UPDATE_INTERVAL.toNanos());
    running.forEach(Instance::stop);
  }

  private boolean hasAnswered(Instance instance) {
    return shop.operator().failovers().pending().isEmpty()
        && shop.failovers.latest().workers().stream()
            .anyMatch(each ->
                each.name().equals(instance.name) && each.answer() != FailoverView.Answer.NONE);
  }
}
