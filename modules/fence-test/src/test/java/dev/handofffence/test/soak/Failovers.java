package dev.handofffence.test.soak;

import dev.handofffence.ProviderSafety;
import dev.handofffence.operator.FailoverView;
import dev.handofffence.store.WorkStore;
import dev.handofffence.test.soak.Account.Operation;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Performs the failovers of the soak test. When a failover loses commits, this class also updates
 * the expected state of each order and records any {@link KnownLimit} that now applies to it. A
 * known limit is a documented exception to the library's guarantees.
 *
 * <p>Each {@code traffic} argument simulates application activity, such as enqueueing and running
 * jobs.
 */
record Failovers(Shop shop) {

  /**
   * The age of a charge above which the test tolerates a second charge. It applies when a failover
   * loses a keyed job that has no reconciler, and the application enqueues the job again. If the
   * first charge is older than this, the provider may forget the provider key before the new job
   * runs.
   *
   * <p>According to docs/high-availability.md, that risk begins at an age of about 12 hours (half
   * the idempotency window). The constant is one hour less, to allow for the attempt timeout and
   * for the real time that passes during the test.
   */
  private static final Duration OLD_KEY_AGE = Duration.ofHours(11);

  /** The state of an order at the time when replication stopped. */
  record OrderSnapshot(boolean wasFinished, boolean successReported, boolean canceled) {
    static final OrderSnapshot NEW = new OrderSnapshot(false, false, false);
  }

  /**
   * Promotes a synchronous standby. The declaration alone proves nothing, and {@code runOnce} is no
   * witness, so the operator has to confirm that no data was lost.
   */
  void synchronous(Runnable traffic) {
    WorkStore store = WorkStore.of(shop.database.pool);
    shop.database.startStandby(true);
    store.declareSynchronousReplication(true);
    traffic.run();
    new Oracle(shop).check();
    failOver("synchronous", Duration.ZERO);
    shop.runWorker();
    if (latestFailover().acknowledgedAt().isPresent()) {
      throw new AssertionError(Oracle.VIOLATION + "a failover was acknowledged without evidence");
    }
    shop.operator.failovers().confirmNoDataLoss(latestFailover().id(), Operator.AUDIT);
    store.declareSynchronousReplication(false);
  }

  /**
   * Promotes an asynchronous standby that has received every commit. After some traffic, the
   * operator confirms that no data was lost.
   */
  void lossless(Runnable traffic) {
    shop.database.startStandby(false);
    shop.database.stopReplication();
    new Oracle(shop).check();
    failOver("lossless", Duration.ZERO);
    shop.runWorker();
    shop.hasUnacknowledgedFailover = true;
    traffic.run();
    shop.hasUnacknowledgedFailover = false;
    shop.log("the operator confirms that no data was lost");
    shop.operator.failovers().confirmNoDataLoss(latestFailover().id(), Operator.AUDIT);
  }

  /**
   * Stops replication, runs the traffic and promotes the standby. This loses all of the traffic's
   * commits. The lost jobs are then enqueued again, and a worker runs after the given downtime.
   */
  void lossy(Duration downtime, Runnable traffic) {
    Map<Order, OrderSnapshot> replicated = snapshot();
    shop.database.startStandby(false);
    stopReplication();
    Duration replicationStoppedAt = shop.now;
    traffic.run();
    new Oracle(shop).check();
    promote("lossy", shop.now.minus(replicationStoppedAt), replicated);
    shop.advanceTime(downtime);
    shop.runWorker();
    new Oracle(shop).check();
    if (latestFailover().acknowledgedAt().isPresent()) {
      throw new AssertionError(Oracle.VIOLATION + "a lossy failover was not reported");
    }
    shop.operator.failovers().acknowledge(latestFailover().id(), Operator.AUDIT);
  }

  Map<Order, OrderSnapshot> snapshot() {
    new Oracle(shop).check();
    Map<Order, OrderSnapshot> snapshot = new HashMap<>();
    for (Order order : shop.orders) {
      snapshot.put(
          order, new OrderSnapshot(order.wasFinished, order.successReported, order.canceled));
    }
    return snapshot;
  }

  void stopReplication() {
    shop.database.stopReplication();
    shop.log("replication stops");
    shop.isReplicationStopped = true;
  }

  /** Promotes the standby that has the given orders, and enqueues the others again. */
  void promote(String kind, Duration lag, Map<Order, OrderSnapshot> replicated) {
    failOver(kind, lag);
    shop.isReplicationStopped = false;
    for (Order order : shop.orders) {
      OrderSnapshot snapshot = replicated.getOrDefault(order, OrderSnapshot.NEW);
      order.wasFinished = snapshot.wasFinished;
      order.successReported = snapshot.successReported;
      order.canceled = snapshot.canceled;
      if (!replicated.containsKey(order)) {
        repeatEnqueue(order);
      }
    }
  }

  private void repeatEnqueue(Order order) {
    if (order.losesItsKey) {
      shop.reuseKey(order);
      return;
    }
    for (Operation operation : order.account.live()) {
      limitThatAllowsASecondCharge(order.deployment, operation)
          .ifPresent(
              limit -> {
                order.limits.add(limit);
                order.allowedExtraCharges = 1;
              });
      shop.count("charged, lost and repeated " + order.deployment.terms, 1);
    }
    shop.enqueue(order);
  }

  private Optional<KnownLimit> limitThatAllowsASecondCharge(Deployment deployment, Operation lost) {
    if (deployment.terms.safety() == ProviderSafety.MANUAL_RESOLUTION) {
      return Optional.of(KnownLimit.LOST_MANUAL_ENQUEUE);
    }
    boolean isOld = shop.now.minus(lost.createdAt).compareTo(OLD_KEY_AGE) > 0;
    return deployment.terms.safety() == ProviderSafety.PROVIDER_KEYED
            && !deployment.hasReconciler
            && isOld
        ? Optional.of(KnownLimit.OLD_KEY_WITHOUT_RECONCILER)
        : Optional.empty();
  }

  private void failOver(String kind, Duration lag) {
    shop.log("failover, " + kind);
    shop.count("failovers, " + kind, 1);
    shop.database.failOver(lag);
    shop.orders.forEach(order -> order.survivedFailover = true);
    // For keyed jobs, the replay period lasts at most 12 hours.
    shop.replayPeriodEnd = shop.now.plusHours(12);
  }

  FailoverView latestFailover() {
    return shop.operator.failovers().list().stream()
        .findFirst()
        .orElseThrow(() -> new AssertionError(Oracle.VIOLATION + "a failover was not detected"));
  }
}
