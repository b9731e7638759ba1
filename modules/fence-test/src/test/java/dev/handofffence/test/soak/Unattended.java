package dev.handofffence.test.soak;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;

import dev.handofffence.Effect;
import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkView;
import dev.handofffence.test.soak.Told.Mark;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Leaves a store to its workers after the faults have ended, without operators, webhooks or
 * settlement reports. Every job must then finish by itself or call a person (protocol section 9).
 *
 * <p>What the library says about a job's next step does not count. A job had one if it finishes as
 * time passes, and it calls a person if one of the shipped {@link Alerts} counts it.
 */
record Unattended(Shop shop) {

  private static final Duration DAY = Duration.ofHours(25);

  /** Longer than every start time, series of retries and pending timeout. */
  private static final Duration LONGEST_WAIT = Charge.LONG_PENDING_TIMEOUT.plus(DAY);

  /** A lookup that only finds the sender gone changes nothing visible, so one day is too few. */
  private static final int QUIET_DAYS = 3;

  private static final int MAX_DAYS = 40;

  void run() {
    checkDailyLookups();
    pass(LONGEST_WAIT);
    for (int day = 0, quiet = 0; day < MAX_DAYS && quiet < QUIET_DAYS; day++) {
      List<String> before = states();
      pass(DAY);
      quiet = states().equals(before) ? quiet + 1 : 0;
    }

    // An alert must outlast retention, and an operator who clears it without a decision.
    shop.oracle.acknowledgeAll();
    shop.store().purge(Round.RETENTION, Simulation.TIMEOUT);
    shop.oracle.observe();
    Alerts alerts = Alerts.of(shop.operator());
    if (alerts.fires("FenceFailoverDetected")) {
      shop.journal.fail("an acknowledged failover raises an alert");
    }
    shop.deployments.forEach(deployment -> checkRemainingJobs(deployment, alerts));
  }

  private void checkDailyLookups() {
    Instant start = shop.now();
    pass(Duration.ofHours(1));
    shop.journal.count("unattended, jobs at the start", shop.oracle.openOrders().size());
    List<Order> pending = shop.oracle.openOrders().stream().filter(this::isPending).toList();
    pass(DAY);
    for (Order order : pending) {
      shop.journal.require(
          !isPending(order) || order.lookedUpAt.isAfter(start) || obstacle(order).isPresent(),
          order,
          "a pending job was not looked up for a day");
    }
  }

  private void pass(Duration time) {
    shop.database.clock.advance(time);
    shop.runWorker();
    shop.oracle.observe();
  }

  /** Each attempt brings a job closer to the repetition bound, even if its state stays the same. */
  private List<String> states() {
    return shop.oracle.openOrders().stream()
        .map(this::job)
        .map(job -> Oracle.describe(job) + (job.needsAttention() ? "" : " " + job.attempt()))
        .toList();
  }

  private void checkRemainingJobs(Deployment deployment, Alerts alerts) {
    List<Order> counted = new ArrayList<>();
    for (Order order : shop.oracle.openOrders()) {
      if (!order.deployment.equals(deployment)) {
        continue;
      }
      if (job(order).state().isTerminal()) {
        if (checkFinishedJob(order, alerts)) {
          counted.add(order);
        }
      } else if (isBlocked(order)) {
        leave(order, "an earlier job has its ordering key");
        requireAlert(alerts.value("FenceWorkBlocked", deployment.name) > 0, order, "a blocked");
      } else {
        Optional<String> obstacle = obstacle(order);
        shop.journal.require(obstacle.isPresent(), order, "the job could have finished by itself");
        obstacle.ifPresent(reason -> leave(order, reason));
        counted.add(order);
      }
    }
    for (Order order : shop.orders()) {
      if (order.deployment.equals(deployment)) {
        boolean isListed = shop.oracle.job(order).filter(WorkView::needsAttention).isPresent();
        shop.journal.require(
            isListed == counted.contains(order),
            order,
            "the list of jobs that need attention is wrong");
      }
    }
    // An alert names no job. Only the exact number shows that none hides behind another.
    long alerted = Math.round(alerts.value(Alerts.JOBS, deployment.name));
    if (alerted != counted.size()) {
      shop.journal.fail(
          "an alert is wrong: it counts %d jobs of %s, but %d need a person: %s"
              .formatted(
                  alerted,
                  deployment.name,
                  counted.size(),
                  counted.stream().map(it -> it.id + " " + Oracle.describe(job(it))).toList()));
    }
  }

  /** Checks a finished, ambiguous job, and returns whether the alert for jobs must count it. */
  private boolean checkFinishedJob(Order order, Alerts alerts) {
    boolean isCounted = job(order).needsAttention();
    if (shop.oracle.hasOpenConflict(order)) {
      leave(order, "a finished job has a conflict");
      requireAlert(
          alerts.value("FenceWorkConflict", order.deployment.name) > 0, order, "a disputed");
    } else if (Oracle.sharesAlertOfFailover(order)) {
      // Failovers has checked the alert that these jobs shared.
      leave(order, "a failover made the effect of a finished job unknown");
      // A late report can have added a doubt of its own, which the unknown effect does not show.
      shop.journal.require(
          !isCounted || order.has(Mark.REPORTED_LATE) || order.mayBeReopened,
          order,
          "a job's alert outlasts that of its failover");
    } else {
      leave(order, "a finished job has an open request");
      requireAlert(isCounted, order, "a finished and ambiguous");
    }
    return isCounted;
  }

  private void requireAlert(boolean fires, Order order, String kind) {
    shop.journal.require(fires, order, "no lasting alert: " + kind + " job");
  }

  private void leave(Order order, String reason) {
    shop.journal.countOnce(order, "unattended, left to a person: " + reason);
  }

  /** Whether a job waits for one that needs a person, so that jobs cannot excuse each other. */
  private boolean isBlocked(Order order) {
    return job(order).state() == WorkState.READY
        && order.orderingKey.isPresent()
        && shop.oracle.openOrders().stream()
            .filter(it -> it.scope.equals(order.scope) && it.orderingKey.equals(order.orderingKey))
            .anyMatch(it -> job(it).state() == WorkState.SUSPENDED);
  }

  /** Returns why neither a worker nor a truthful reconciler can finish an order's job. */
  private Optional<String> obstacle(Order order) {
    Deployment deployment = order.deployment;
    WorkView job = job(order);
    if (job.state() == WorkState.READY || job.state() == WorkState.LEASED) {
      return Optional.empty();
    } else if (order.endpoints.stream().anyMatch(each -> each.safety() == MANUAL_RESOLUTION)) {
      return Optional.of("the job is resolved manually");
    } else if (job.effect() != Effect.UNKNOWN) {
      return Optional.empty();
    } else if (!deployment.reconciles()) {
      return Optional.of("the contract has no reconciler");
    } else if (order.has(Mark.DISPUTED)) {
      return Optional.of("a success is disputed");
    } else if (!order.endpoints.stream().allMatch(deployment.endpoint()::sharesRecordsWith)) {
      return Optional.of("the reconciler asks another destination");
    } else if (hasMissingRequest(order)) {
      return Optional.of("lookups cannot find an unanswered request");
    } else if (deployment.endpoints.size() > 1 && order.mayHaveLostCommits) {
      return Optional.of("a failover may have lost a request of another release");
    }
    return Optional.empty();
  }

  /** Whether the lookups continue, but none of their answers may close the job's attempts. */
  private boolean hasMissingRequest(Order order) {
    int attempts = Math.max(order.attempts.get(), job(order).attempt());
    boolean isRuledOut =
        order.vouching == Reconciler.Vouching.WITH_PROOF
            && order.records.all().isEmpty()
            && order.attempts.get() <= order.attemptsAtRuledOut;
    boolean isRejected =
        attempts == 1
            && !order.mayHaveLostCommits
            && order.records.all().stream().anyMatch(each -> each.wasFoundRejected);
    return attempts > 0
        && !order.isPaid()
        && !isRuledOut
        && !isRejected
        && order.lookedUpAt.isAfter(shop.now().minus(DAY));
  }

  private boolean isPending(Order order) {
    return job(order).state() == WorkState.PENDING;
  }

  private WorkView job(Order order) {
    return shop.oracle.job(order).orElseThrow();
  }
}
