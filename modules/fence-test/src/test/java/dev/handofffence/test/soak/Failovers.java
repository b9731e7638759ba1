package dev.handofffence.test.soak;

import dev.handofffence.ProviderSafety;
import dev.handofffence.operator.FailoverView;
import dev.handofffence.operator.WorkView;
import dev.handofffence.store.WorkStore;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/** Replaces the primary, and records which documented limits apply to which orders afterward. */
record Failovers(Shop shop, Operator operator) {

  /** Allows for the attempt timeout and for the real time that a round takes. */
  private static final Duration HALF_WINDOW = Duration.ofHours(11);

  /** An order as the standby last saw it. */
  private record Replicated(
      WorkView job, int charges, boolean confirmed, OptionalInt cancellation) {}

  void synchronous(Runnable traffic) {
    WorkStore store = WorkStore.of(shop.database.pool);
    shop.database.startStandby(true);
    store.declareSynchronousReplication(true);
    traffic.run();
    failOver("synchronous", Duration.ZERO);
    shop.runWorker();
    if (latest().acknowledgedAt().isEmpty()) {
      throw new AssertionError(Oracle.VIOLATION + "a synchronous failover needs an operator");
    }
    store.declareSynchronousReplication(false);
  }

  /** Promotes an asynchronous standby that has every commit, which the operator confirms later. */
  void lossless(Runnable traffic) {
    shop.database.startStandby(false);
    shop.database.cutReplication();
    failOver("lossless", Duration.ZERO);
    shop.orders.forEach(order -> order.survivedAsynchronousFailover = true);
    shop.runWorker();
    traffic.run();
    shop.log("no data loss is confirmed");
    shop.operator.confirmNoDataLoss(latest().id(), Operator.AUDIT);
  }

  /**
   * Loses all commits of the given traffic. Clients then repeat their lost enqueues, and workers
   * return after the downtime.
   */
  void lossy(Duration downtime, Runnable traffic) {
    shop.database.startStandby(false);
    shop.database.cutReplication();
    shop.log("replication stops");
    Duration cutAt = shop.now;
    Map<String, Replicated> replicated = new HashMap<>();
    shop.jobs()
        .forEach(
            (key, job) -> {
              Order order = shop.order(key);
              replicated.put(
                  key,
                  new Replicated(
                      job, order.charges(), order.confirmed, order.chargesAtCancellation));
            });
    operator.retried.clear();
    traffic.run();
    failOver("lossy", shop.now.minus(cutAt));
    for (Order order : shop.orders) {
      order.survivedAsynchronousFailover = true;
      Replicated snapshot = replicated.get(order.key);
      if (snapshot == null) {
        repeatEnqueue(order);
      } else {
        rewind(order, snapshot);
      }
    }
    shop.advanceTime(downtime);
    shop.runWorker();
    new Oracle(shop).check();
    if (latest().acknowledgedAt().isPresent()) {
      throw new AssertionError(Oracle.VIOLATION + "a lossy failover was not reported");
    }
    shop.operator.acknowledgeFailover(latest().id(), Operator.AUDIT);
  }

  private void repeatEnqueue(Order order) {
    order.confirmed = false;
    order.chargesAtCancellation = OptionalInt.empty();
    if (order.charges() > 0) {
      limitOfRepeat(order)
          .ifPresent(
              limit -> {
                order.limits.add(limit);
                order.excusedCharges++;
              });
      shop.count("charged, lost and repeated " + order.safety, 1);
    }
    shop.enqueue(order);
  }

  private Optional<KnownLimit> limitOfRepeat(Order order) {
    if (order.safety == ProviderSafety.MANUAL_RESOLUTION) {
      return Optional.of(KnownLimit.LOST_MANUAL_ENQUEUE);
    }
    boolean isOld = shop.now.minus(order.chargedAt).compareTo(HALF_WINDOW) > 0;
    return order.safety == ProviderSafety.PROVIDER_KEYED && !shop.reconcilesKeyedJobs && isOld
        ? Optional.of(KnownLimit.OLD_KEY_WITHOUT_RECONCILER)
        : Optional.empty();
  }

  private void rewind(Order order, Replicated snapshot) {
    order.confirmed = snapshot.confirmed;
    order.chargesAtCancellation = snapshot.cancellation;
    if (order.charges() > snapshot.charges
        && operator.retried.contains(order.key)
        && snapshot.job.state().isTerminal()) {
      order.limits.add(KnownLimit.LOST_RETRY);
    }
  }

  private void failOver(String kind, Duration lag) {
    shop.log(kind + " failover");
    shop.count("failovers, " + kind, 1);
    shop.database.failOver(lag);
    if (!kind.equals("synchronous")) {
      shop.replayPeriodEnd = shop.now.plusHours(12);
    }
  }

  private FailoverView latest() {
    return shop.operator.failovers().stream()
        .findFirst()
        .orElseThrow(() -> new AssertionError(Oracle.VIOLATION + "a failover was not detected"));
  }
}
