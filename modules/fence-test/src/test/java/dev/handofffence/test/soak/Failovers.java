package dev.handofffence.test.soak;

import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FailoverView;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.test.soak.Operation.Status;
import dev.handofffence.test.soak.Told.Mark;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/**
 * Promotes real standbys. When that loses commits, this class resets what the store was {@link
 * Told}, follows the runbook in docs/operations/recovery.md, and notes each {@link KnownLimit} that
 * applies to an order. Each {@code traffic} argument simulates the application's activity.
 */
final class Failovers {

  private final Shop shop;
  private final Map<Order, Told> replicated = new HashMap<>();

  /** The attempts of releases that will have left no trace after the failover. */
  private final Map<Order, Set<Endpoint>> unrecorded = new ConcurrentHashMap<>();

  private volatile boolean isReplicationStopped;
  private final AtomicInteger promotions = new AtomicInteger();

  Failovers(Shop shop) {
    this.shop = shop;
  }

  /** Notes the start of an attempt. Any thread can call this method. */
  void noteClaim(Order order, Endpoint endpoint) {
    if (isReplicationStopped) {
      order.hasLostAttempt = true;
    }
    if (!isReplicationStopped) {
      order.deployment.noteClaim(endpoint, order.scope);
    } else if (!order.deployment.hasRunIn(order.scope)) {
      unrecorded.computeIfAbsent(order, key -> ConcurrentHashMap.newKeySet()).add(endpoint);
    }
  }

  /** Returns a condition that becomes true when a failover loses what has just been committed. */
  BooleanSupplier losesThisCommit() {
    boolean isUnreplicated = isReplicationStopped;
    int earlierPromotions = promotions.get();
    return () -> isUnreplicated && promotions.get() > earlierPromotions;
  }

  /** Promotes a standby that has every commit. After some traffic, the operator confirms that. */
  void lossless(Runnable traffic) {
    shop.database.startStandby();
    stopReplication();
    promote("lossless");
    shop.runWorker();
    traffic.run();
    int id = latestUnacknowledged().id();
    shop.journal.log("the operator confirms that no data was lost");
    shop.operator().failovers().confirmNoDataLoss(id, Operator.AUDIT);
    shop.oracle.forgetJobs();
  }

  /**
   * Loses all commits of the traffic, as a restore does, and enqueues the lost jobs again.
   *
   * @param pause lets a random time pass
   */
  void lossy(Runnable traffic, Runnable pause) {
    new Instance(shop, "background").stop();
    shop.oracle.observe();
    shop.database.startStandby();
    stopReplication();
    Instant lostAfter = shop.now();
    traffic.run();
    promote("lossy");
    doubtFinishedJobs();
    if (shop.random.nextInt(3) == 0) {
      shop.runReviews(); // detects the failover, so that the pause is part of its replay period
    }
    pause.run();
    List<Order> reported = new ArrayList<>();
    for (Order order : lostOrders()) {
      if (order.isPaid() && shop.random.nextInt(3) == 0) {
        reported.add(order);
      } else {
        repeat(order);
      }
    }
    report(reported);
    shop.oracle.check();
    new Reader(shop).expectSameEffectsAfterReviews(someJobs());
    pause.run();
    shop.runWorker();
    shop.oracle.check();
    switch (shop.random.nextInt(4)) {
      case 0 -> new Operator(shop).releaseWithoutRecord();
      case 1, 2 -> new Recovery(shop, lostAfter).releaseOnTheRecords();
      default -> {} // the losses stay open, and a later report may not cover them
    }
    acknowledge();
    // Evidence without a job protects these orders even after the replay period.
    pause.run();
    reported.forEach(shop::enqueue);
  }

  void crash() {
    shop.journal.log("the server crashes");
    shop.journal.count("server crashes");
    exposeOrders();
    shop.stalledWorkers.forEach(StalledWorker::disconnect);
    shop.database.crashAndRestart();
  }

  /** Rotates the epoch, and either acknowledges that or declares that nothing was lost. */
  void rotateEpoch() {
    boolean mayHaveLostData = shop.random.nextBoolean();
    shop.journal.log("the epoch is rotated" + (mayHaveLostData ? " as after a restore" : ""));
    shop.journal.count("epoch rotations");
    exposeOrders();
    shop.store().forceEpochRotation(AuditInfo.reason("soak").actor("operator"), Simulation.TIMEOUT);
    shop.operator().flow().resume(FlowTarget.all(), Operator.AUDIT);
    doubtFinishedJobs();
    shop.restart();
    shop.oracle.forgetJobs();
    shop.oracle.check();
    if (mayHaveLostData) {
      acknowledge();
    } else {
      shop.operator().failovers().confirmNoDataLoss(latestUnacknowledged().id(), Operator.AUDIT);
    }
    shop.oracle.forgetJobs();
  }

  void stopReplication() {
    shop.database.stopReplication();
    shop.journal.log("replication stops");
    shop.orders().forEach(order -> order.told().ifPresent(told -> replicated.put(order, told)));
    isReplicationStopped = true;
  }

  void promote(String kind) {
    shop.journal.log("failover, " + kind);
    shop.journal.count("failovers, " + kind);
    exposeOrders();
    shop.stalledWorkers.forEach(StalledWorker::disconnect);
    promotions.incrementAndGet();
    shop.database.failOver();
    isReplicationStopped = false;
    shop.orders().forEach(order -> order.reset(Optional.ofNullable(replicated.get(order))));
    shop.orders().stream().filter(order -> order.hasLostAttempt).forEach(shop.repeats::forget);
    unrecorded.forEach((order, endpoints) -> order.forgottenEndpoints.addAll(endpoints));
    replicated.clear();
    unrecorded.clear();
    shop.oracle.ordering.forgetRequests();
    shop.oracle.forgetJobs();
  }

  private List<Order> lostOrders() {
    return shop.orders().stream().filter(it -> !it.isScheduled && it.told().isEmpty()).toList();
  }

  private List<Order> someJobs() {
    return shop.orders().stream()
        .filter(order -> shop.oracle.job(order).isPresent())
        .filter(order -> shop.random.nextInt(order.isPaid() ? 40 : 6) == 0)
        .toList();
  }

  /** Has the provider report the charges of lost jobs, by webhook or in a settlement report. */
  private void report(List<Order> orders) {
    List<Order> listed = new ArrayList<>();
    for (Order order : orders) {
      shop.journal.count("lost jobs whose charge is reported");
      if (shop.random.nextBoolean()) {
        order.records.with(Status.PAID).forEach(each -> shop.webhooks.deliverNow(order, each));
      } else {
        listed.add(order);
      }
    }
    shop.webhooks.report(listed, true);
  }

  private void repeat(Order order) {
    if (shop.random.nextInt(10) == 0) {
      shop.enqueue(shop.reuseKey(order));
      return;
    }
    shop.journal.count("lost jobs that are repeated");
    shop.enqueue(order);
  }

  private void doubtFinishedJobs() {
    shop.orders()
        .forEach(it -> it.mark(Mark.DOUBTED_BY_FAILOVER, it.has(Mark.FINISHED_WITHOUT_EFFECT)));
  }

  /** The finished jobs that a failover has made ambiguous share its alert, until this call. */
  private void acknowledge() {
    int id = latestUnacknowledged().id();
    if (!Alerts.of(shop.operator()).fires("FenceFailoverDetected")) {
      shop.journal.fail("a failover raises no alert");
    }
    shop.operator().failovers().acknowledge(id, Operator.AUDIT);
  }

  private void exposeOrders() {
    shop.orders().forEach(order -> order.mayHaveLostCommits = true);
  }

  /** Whether any failover is unacknowledged, or so recent that new jobs can start as ambiguous. */
  boolean hasReplayPeriod() {
    Instant recently = shop.now().minus(Duration.ofHours(2));
    return shop.operator().failovers().list().stream()
        .anyMatch(each -> each.acknowledgedAt().isEmpty() || each.detectedAt().isAfter(recently));
  }

  FailoverView latest() {
    return shop.operator().failovers().list().stream()
        .findFirst()
        .orElseThrow(() -> shop.journal.abort("a failover was not detected"));
  }

  private FailoverView latestUnacknowledged() {
    FailoverView failover = latest();
    if (failover.acknowledgedAt().isPresent()) {
      throw shop.journal.abort("a failover was not detected: the last one is old");
    }
    return failover;
  }
}
