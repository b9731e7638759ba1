package dev.handofffence.test.soak;

import dev.handofffence.Effect;
import dev.handofffence.ProviderSafety;
import dev.handofffence.Work;
import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Collectors;

/**
 * The test oracle of the soak test. For each order, it compares the job's state with the charges in
 * the provider's ledger, and throws an {@link AssertionError} if a guarantee was violated.
 */
record Oracle(Shop shop) {

  /** The message prefix that distinguishes a violated guarantee from other test failures. */
  static final String VIOLATION = "Violation: ";

  /**
   * How early a job may appear to start. The test's clock counts only simulated time, whereas the
   * database clock also advances in real time.
   */
  private static final Duration CLOCK_TOLERANCE = Duration.ofMinutes(15);

  void check() {
    Set<String> conflicts =
        shop.operator.conflicts().stream()
            .map(conflict -> conflict.work().key())
            .collect(Collectors.toSet());
    Map<String, WorkView> jobs = shop.jobs();
    for (Order order : shop.orders) {
      order.hasConflict = conflicts.contains(order.key);
      checkLedger(order);
      require(jobs.containsKey(order.key), order, "the job was lost");
      checkState(order, Objects.requireNonNull(jobs.get(order.key)));
    }
  }

  private void checkLedger(Order order) {
    int charges = order.charges();
    require(
        order.safety == ProviderSafety.IDEMPOTENT || charges <= 1 + order.allowedExtraCharges,
        order,
        "charged twice");
    require(
        order.safety != ProviderSafety.PROVIDER_KEYED
            || Set.copyOf(order.provider.effects()).size() <= 1,
        order,
        "charged twice, under different keys");
    require(
        charges <= order.chargesAtCancellation.orElse(charges),
        order,
        "charged after a cancellation");
    require(
        charges == 0 || shop.now.plus(CLOCK_TOLERANCE).compareTo(order.startTime) >= 0,
        order,
        "charged before its start time");
  }

  private void checkState(Order order, WorkView job) {
    boolean succeeded = job.state() == WorkState.SUCCEEDED;
    boolean leased = job.state() == WorkState.LEASED;
    require(!succeeded || order.charges() > 0, order, "succeeded without a charge");
    require(
        !isUnsuccessfulDespiteCharge(order, job) || isExplainedByKnownLimit(order, job),
        order,
        "charged, but recorded as having no effect");
    require(
        !order.successReported || succeeded || leased || order.hasConflict,
        order,
        "a reported success was discarded");
    require(!order.hasConflict || order.charges() > 0, order, "a conflict without a charge");
    require(job.state() != WorkState.FAILED || order.attempted, order, "failed without an attempt");
    // The next check skips two kinds of jobs that can be ambiguous without a handoff. IDEMPOTENT
    // jobs may omit the handoff, and RECONCILE_BEFORE_RETRY jobs start out as ambiguous if they
    // are enqueued in a replay period.
    if (order.safety == ProviderSafety.PROVIDER_KEYED
        || order.safety == ProviderSafety.MANUAL_RESOLUTION) {
      require(
          !job.ambiguous() || order.handedOff || mayHaveLostAttempt(order),
          order,
          "ambiguous although nothing was handed off");
    }
  }

  /**
   * Returns whether the library has reason to assume that a failover lost an attempt for this
   * order.
   */
  private static boolean mayHaveLostAttempt(Order order) {
    return order.survivedAsynchronousFailover
        || (order.enqueuedInReplayPeriod
            && (order.safety == ProviderSafety.PROVIDER_KEYED || order.retried));
  }

  /**
   * Returns whether a documented exception to the guarantees ({@link KnownLimit}) explains why a
   * job is failed or canceled although its order was charged. Even then, the store must report that
   * the effect may have happened.
   *
   * <p>That report is not required in the following case. A failover lost a keyed job that has no
   * reconciler, and the application enqueued the job again. The provider had forgotten the provider
   * key by the time the new job ran, and rejected the new request.
   */
  private boolean isExplainedByKnownLimit(Order order, WorkView job) {
    return (order.limits.contains(KnownLimit.OLD_KEY_WITHOUT_RECONCILER) && job.rejected())
        || (!order.limits.isEmpty() && shop.operator.details(job).effect() != Effect.NO);
  }

  private static boolean isUnsuccessfulDespiteCharge(Order order, WorkView job) {
    return order.charges() > 0
        && job.state().isTerminal()
        && job.state() != WorkState.SUCCEEDED
        && !order.hasConflict;
  }

  /**
   * Checks at the end of a test iteration ({@link Round}) that every job has finished, and counts
   * the orders that a {@link KnownLimit} affected.
   */
  void checkFinished() {
    for (WorkView job : shop.jobs().values()) {
      Order order = shop.order(job.key());
      require(isFinished(job), order, "the job cannot be finished");
      if (job.state() == WorkState.SUCCEEDED) {
        require(
            shop.queue
                .find(order.contract(), order.key)
                .flatMap(Work::result)
                .equals(Optional.of(order.receipt())),
            order,
            "wrong receipt");
      }
      if (order.charges() > 1 && order.safety != ProviderSafety.IDEMPOTENT) {
        shop.count("documented limit: repeated " + order.safety + " after " + order.limits, 1);
      } else if (isUnsuccessfulDespiteCharge(order, job)) {
        shop.count("documented limit: unsuccessful despite a charge after " + order.limits, 1);
      }
      shop.count("conflicts", order.hasConflict ? 1 : 0);
    }
  }

  /**
   * Returns whether a job has finished and needs no operator retry. A succeeded job always
   * qualifies. A failed or canceled job qualifies only if it has a conflict or the application
   * requested its cancellation.
   */
  boolean isFinished(WorkView job) {
    Order order = shop.order(job.key());
    return job.state() == WorkState.SUCCEEDED
        || (job.state().isTerminal()
            && (order.hasConflict || order.chargesAtCancellation.isPresent()));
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
        "%s%s (%s, %s, %d charges)"
            .formatted(VIOLATION, violation, order.key, order.safety, order.charges()));
    shop.log.stream()
        .filter(line -> line.contains(order.key) || !line.contains("order-"))
        .forEach(message::add);
    for (WorkView job : shop.operator.list(WorkFilter.byKey(order.key), 1)) {
      message.add(job.state() + " " + job.suspendReason() + " ambiguous=" + job.ambiguous());
      shop.operator
          .details(job)
          .history()
          .forEach(entry -> message.add(entry.event() + " " + entry.code().orElse("")));
    }
    throw new AssertionError(message.toString());
  }
}
