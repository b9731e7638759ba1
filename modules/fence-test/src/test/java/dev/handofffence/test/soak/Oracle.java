package dev.handofffence.test.soak;

import dev.handofffence.Effect;
import dev.handofffence.ProviderSafety;
import dev.handofffence.Work;
import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkConflict;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;

/**
 * The test oracle of the soak test. For each order, it compares what the library's public API
 * reports with the provider's ledger, and throws an {@link AssertionError} if a guarantee was
 * violated.
 */
record Oracle(Shop shop) {

  /** The message prefix that distinguishes a violated guarantee from other test failures. */
  static final String VIOLATION = "Violation: ";

  /**
   * How early a job may appear to start. The test's clock counts only simulated time, whereas the
   * database clock also advances in real time.
   */
  static final Duration CLOCK_TOLERANCE = Duration.ofMinutes(15);

  void check() {
    List<WorkConflict> conflicts = shop.operator.conflicts();
    Map<String, WorkView> jobs = shop.jobs();
    Map<String, List<Database.Callback>> callbacks = shop.database.callbacks();
    for (Order order : shop.orders) {
      checkLedger(order);
      require(jobs.containsKey(order.key), order, "the job was lost");
      WorkView job = Objects.requireNonNull(jobs.get(order.key));
      order.wasUnsuccessfulDespiteCharge |= isUnsuccessful(job) && order.isPaid();
      order.hasConflict = false;
      conflicts.stream()
          .filter(conflict -> conflict.work().key().equals(order.key))
          .forEach(conflict -> checkConflict(order, conflict.kind()));
      checkEffect(order, job);
      checkState(order, job);
      checkCallbacks(order, callbacks.getOrDefault(order.id, List.of()));
      order.wasFinished = job.state().isTerminal();
      order.finishedBeforeCallbackWasAdded |=
          order.wasFinished && order.deployment.callbackDeclaredAt.isEmpty();
    }
  }

  private void checkLedger(Order order) {
    require(
        order.account.mostLiveOperations() <= 1 + order.allowedExtraCharges,
        order,
        "charged twice");
    require(!order.sentAfterCancellation, order, "sent after a cancellation");
    require(!order.sentEarly, order, "sent before its start time");
  }

  /** Requires that what a conflict says has happened. */
  private void checkConflict(Order order, WorkConflict.Kind kind) {
    boolean wasChargedTwice = order.account.mostLiveOperations() > 1;
    boolean isTrue =
        switch (kind) {
          case DUPLICATE_EFFECT ->
              wasChargedTwice
                  || (order.acceptedAfterLookup && order.account.operations().size() > 1);
          case REJECTED_EFFECT -> order.wronglyResolved;
          case MISSING_EFFECT -> false; // the soak checks no settlement report
          case POSSIBLE_DUPLICATE ->
              order.reportedAfterLookup && order.handoffs > 1 && order.isPaid();
          case UNEXPECTED_EFFECT ->
              wasChargedTwice
                  || order.paidElsewhere
                  || order.wasUnsuccessfulDespiteCharge
                  || (order.isPaid() && mayHideCharge(order))
                  || order.reportedAfterLookup;
        };
    require(isTrue, order, "a false conflict, " + kind);
    order.hasConflict = true;
  }

  private void checkEffect(Order order, WorkView job) {
    require(job.effect() != Effect.YES || order.isPaid(), order, "an effect without a charge");
    require(
        job.effect() != Effect.NO || !order.isLive() || mayHideCharge(order),
        order,
        "charged, but recorded as having no effect");
    require(
        !order.successReported
            || job.effect() == Effect.YES
            || (job.effect() == Effect.UNKNOWN && order.hasConflict),
        order,
        "a reported success was discarded");
  }

  /**
   * Returns whether the library may have been misled into reporting no effect: by an operator, by
   * witnesses that missed a worker ({@link KnownLimit#UNKNOWN_WORKER}), or by the provider's
   * rejection of a repeated job ({@link KnownLimit#OLD_KEY_WITHOUT_RECONCILER}).
   */
  private static boolean mayHideCharge(Order order) {
    return order.wronglyResolved
        || order.limits.contains(KnownLimit.UNKNOWN_WORKER)
        || (order.limits.contains(KnownLimit.OLD_KEY_WITHOUT_RECONCILER)
            && order.account.operations().stream().anyMatch(operation -> !operation.isLive()));
  }

  private void checkState(Order order, WorkView job) {
    require(
        job.state() != WorkState.SUCCEEDED || order.isPaid(), order, "succeeded without a charge");
    require(
        !isUnsuccessful(job) || order.wasFinished || job.effect() == Effect.NO,
        order,
        "became " + job.state() + " with the effect " + job.effect());
    require(job.state() != WorkState.FAILED || order.attempted, order, "failed without an attempt");
    // IDEMPOTENT jobs may omit the handoff, so they can be ambiguous without one.
    boolean needsHandoff =
        shop.isStable(order.deployment)
            && order.deployment.terms.safety() != ProviderSafety.IDEMPOTENT;
    require(
        !job.ambiguous()
            || !needsHandoff
            || order.handoffs > 0
            || order.paidElsewhere
            || order.survivedFailover
            || order.enqueuedInReplayPeriod
            || order.awaitsReview,
        order,
        "ambiguous although nothing was handed off");
  }

  private void checkCallbacks(Order order, List<Database.Callback> callbacks) {
    require(
        callbacks.stream().filter(callback -> callback.effect() == Effect.YES).count() <= 1,
        order,
        "two callbacks with the effect YES");
    for (Database.Callback callback : callbacks) {
      boolean isTrue =
          switch (callback.effect()) {
            case YES -> callback.wasPaid();
            case NO -> !callback.wasLive() || mayHideCharge(order);
            case UNKNOWN -> true;
          };
      require(isTrue, order, "a false callback with the effect " + callback.effect());
    }
  }

  private static boolean isUnsuccessful(WorkView job) {
    return job.state() == WorkState.FAILED || job.state() == WorkState.CANCELED;
  }

  /**
   * Checks at the end of a test iteration ({@link Round}) that every job has finished and told the
   * application its effect, and counts the orders that a {@link KnownLimit} affected.
   */
  void checkFinished() {
    Map<String, List<Database.Callback>> callbacks = shop.database.callbacks();
    for (WorkView job : shop.jobs().values()) {
      Order order = shop.order(job);
      require(isFinished(job), order, "the job cannot be finished");
      if (job.state() == WorkState.SUCCEEDED) {
        String receipt =
            shop.queue.find(order.contract(), order.key).flatMap(Work::result).orElse("");
        require(order.account.receipts().contains(receipt), order, "wrong receipt");
      }
      List<Database.Callback> own = callbacks.getOrDefault(order.id, List.of());
      require(
          own.isEmpty()
              ? order.finishedBeforeCallbackWasAdded
              : own.get(own.size() - 1).effect() == job.effect(),
          order,
          "the last callback does not have the job's effect");
      shop.count("callbacks", own.size());
      if (order.account.mostLiveOperations() > 1) {
        shop.count("documented limit: charged twice after " + order.limits, 1);
      } else if (job.effect() == Effect.NO && order.isPaid()) {
        shop.count("documented limit: no effect despite a charge after " + order.limits, 1);
      }
    }
    for (WorkConflict conflict : shop.operator.conflicts()) {
      boolean isLate = shop.order(conflict.work()).reportedAfterLookup;
      shop.count(
          "conflicts, " + conflict.kind() + (isLate ? " with a report after a lookup" : ""), 1);
    }
  }

  /** Returns whether a job has finished, and either has had its effect or must not have one. */
  boolean isFinished(WorkView job) {
    return job.state().isTerminal()
        && (job.effect() == Effect.YES || (job.effect() == Effect.NO && shop.order(job).canceled));
  }

  /**
   * Fails the test if the condition is false. The message includes the order's log and the job's
   * history.
   */
  void require(boolean condition, Order order, String violation) {
    if (condition) {
      return;
    }
    StringJoiner message = new StringJoiner("\n  ");
    message.add(
        "%s%s (%s, %s, %s)"
            .formatted(
                VIOLATION,
                violation,
                order.key,
                order.deployment.name,
                order.account.operations()));
    shop.log.stream()
        .filter(line -> line.contains(order.key) || !line.contains("order-"))
        .forEach(message::add);
    for (WorkView job : shop.operator.list(WorkFilter.byKey(order.key), 1)) {
      message.add(job.state() + " " + job.suspendReason() + " effect=" + job.effect());
      shop.operator
          .details(job)
          .history()
          .forEach(entry -> message.add(entry.event() + " " + entry.code().orElse("")));
      shop.operator.errors(job).forEach(error -> message.add(error.message()));
    }
    throw new AssertionError(message.toString());
  }
}
