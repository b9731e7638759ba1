package dev.handofffence.internal.model;

import java.util.Arrays;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.function.Predicate;

/**
 * The database in the protocol model: the rows of a single job, its scope and the store.
 *
 * <p>Add a new field to {@link #copy}. If it affects later steps, also add it to {@link
 * #packOrUnpack} for the model checker, and to {@link #stateKey} for {@link ConformanceTest}.
 * Otherwise, they take different states for the same one. The packed fields share 64 bits, of which
 * only a few are free.
 */
final class Tables {

  /** Whether the job exists, and its final state. */
  enum Work {
    ABSENT,
    ENQUEUED,
    SUCCEEDED,
    FAILED,
    CANCELED
  }

  /** The row of {@code dispatch}. */
  enum Dispatch {
    ABSENT,
    READY,
    LEASED,
    SUSPENDED
  }

  /** Why the job is suspended. */
  enum Reason {
    NONE,
    AMBIGUOUS_OUTCOME,
    RECONCILIATION_REQUIRED,
    MANUAL_RESOLUTION,
    AWAITING_OUTCOME,
    NOT_FOUND,
    SCOPE_DISABLED
  }

  /** What is known about one attempt. */
  enum Permit {
    ABSENT,
    /** The attempt has reported nothing yet. */
    ADMITTED,
    NOT_SENT,
    /** The attempt may have sent a request, and got no answer. */
    AMBIGUOUS,
    /** Unanswered, but a later request with the same key was accepted. */
    SHARED,
    /** Unanswered and still open, although a later request with the same key was declined. */
    COVERED,
    /** Unanswered, but a lookup has found no effect, or the key's payment was taken back. */
    RULED_OUT,
    /** The provider accepted an operation, whose outcome is missing. */
    ACCEPTED,
    /** Accepted, and a webhook has reported the operation's success. */
    COMPLETED,
    /** Accepted, and a webhook has reported the operation's rejection or reversal. */
    DECLINED,
    REJECTED,
    APPLIED;

    boolean mayHaveEffect() {
      return isOpen() || this == SHARED || this == ACCEPTED || isSuccess();
    }

    boolean isOpen() {
      return this == AMBIGUOUS || this == COVERED;
    }

    boolean isSuccess() {
      return this == APPLIED || this == COMPLETED;
    }

    boolean isRejection() {
      return this == REJECTED || this == DECLINED;
    }

    /** Whether the attempt got no answer of its own, even if a later fact has closed it. */
    boolean isUnanswered() {
      return this == AMBIGUOUS || this == SHARED || this == COVERED || this == RULED_OUT;
    }

    /** Whether the attempt may have created an operation that it did not name. */
    boolean mayExplainASuccess() {
      return isUnanswered() || this == APPLIED;
    }
  }

  /** A webhook's success for an operation that no attempt has named. */
  enum Webhook {
    NONE,
    REPORTED,
    /** An operator has since found no effect. */
    RULED_OUT
  }

  /** An operation that a lookup has found processing, and that no attempt has named. */
  enum Found {
    NONE,
    OPEN,
    /** A webhook has reported its outcome. Used only in {@link ConformanceTest}. */
    FINISHED
  }

  private static final Found[] FOUND_STATES = Found.values();
  private static final Work[] WORK_STATES = Work.values();
  private static final Dispatch[] DISPATCH_STATES = Dispatch.values();
  private static final Permit[] PERMIT_STATES = Permit.values();

  int epoch;
  boolean scopeDisabled;

  Work work = Work.ABSENT;

  Dispatch dispatch = Dispatch.ABSENT;
  Reason reason = Reason.NONE;
  int revision;
  int generation;
  int attempt;

  /** The highest attempt number of any claim. */
  int lastAttempt;

  /** The number of lost leases that did not count as attempts. */
  int lostLeases;

  int decodeFailures;
  boolean cancelRequested;

  /** The provider has rejected the job's last request, and no operator has retried the job. */
  boolean rejected;

  /** A failover may have lost attempts, and nothing has ruled them out. */
  boolean failoverLoss;

  /** Like {@link #failoverLoss}, for the failover that an epoch rotation records. */
  boolean restoreLoss;

  /** The job has had a loss, even one that was ruled out. */
  boolean hadLoss;

  /** The rejection of an operation has arrived while a loss was open. */
  boolean rejectedSinceLoss;

  /** Whether the job was retried after it had finished without ever being claimed. */
  boolean wasReopened;

  /** The number of claims that preceded the last loss. */
  int claimsBeforeLoss;

  /** The job is ready, but no worker has reviewed it since a failover. */
  boolean needsReview;

  boolean resolvedAsApplied;

  /** An operator has found no effect, and no attempt has ended since. */
  boolean ruledOutByOperator;

  /** A reconciler's {@code ruledOut} has closed a recorded attempt. */
  boolean ruledOutByReconciler;

  /**
   * Has the bit of each generation that a lookup has missed since its last report. This decides
   * only the suspension reason, so it is not part of the packed state.
   */
  int missed;

  Found found = Found.NONE;

  /** The facts have contradicted each other. */
  boolean conflict;

  /** An attempt got no answer although another one succeeded. Not part of the packed state. */
  boolean possibleDuplicate;

  /** Set only in {@link ConformanceTest}. */
  Webhook webhook = Webhook.NONE;

  /** The operation that had succeeded was rejected. Set only in {@link ConformanceTest}. */
  boolean disputed;

  /** The generation whose operation the provider has taken back permanently, or 0. */
  int reversedGeneration;

  /** Has the bit of each generation that reported after its claim had ended. */
  int lateReports;

  /**
   * A decline may be older than the try of a stalled worker. Set only in {@link ConformanceTest}.
   */
  boolean hasDoubtfulDecline;

  /**
   * The states of a finished job's permits, which later facts do not change. Set only in {@link
   * ConformanceTest}.
   */
  String finalPermits = "";

  /**
   * The idempotency window that the library has stored ends later than the provider's actual
   * window. Set only if the test disables {@link Rule#REPEATED_ENQUEUE_INHERITS_WINDOW}.
   */
  boolean windowIsTooLong;

  boolean hasStartTime;

  /**
   * The generation of the most recently recovered lease, as long as its worker can still report a
   * late outcome. Otherwise 0. Used only by {@link ConformanceTest}.
   */
  int unreportedGeneration;

  /**
   * Whether the lease has expired. This flag and the next three represent the clock instead of
   * stored data, so a server crash does not revert them.
   */
  boolean leaseExpired;

  boolean deadlinePassed;
  boolean windowPassed;
  boolean beforeStartTime;

  /** Indexed by lease generation. Index 0 has the late reports of claims that were lost. */
  final Permit[] permits;

  /**
   * The handoff records and the application's ledger: one bit for each generation whose handoff has
   * committed.
   */
  int ledger;

  private final int maxClaims;

  /**
   * Creates empty tables for a job that is claimed at most {@code maxClaims} times. There is room
   * for one more claim, which can happen if the test disables a rule.
   */
  Tables(int maxClaims) {
    this.maxClaims = maxClaims;
    permits = new Permit[maxClaims + 2];
    Arrays.fill(permits, Permit.ABSENT);
  }

  Tables copy() {
    Tables copy = new Tables(maxClaims);
    copy.epoch = epoch;
    copy.scopeDisabled = scopeDisabled;
    copy.work = work;
    copy.dispatch = dispatch;
    copy.reason = reason;
    copy.revision = revision;
    copy.generation = generation;
    copy.attempt = attempt;
    copy.lastAttempt = lastAttempt;
    copy.lostLeases = lostLeases;
    copy.decodeFailures = decodeFailures;
    copy.cancelRequested = cancelRequested;
    copy.rejected = rejected;
    copy.failoverLoss = failoverLoss;
    copy.restoreLoss = restoreLoss;
    copy.hadLoss = hadLoss;
    copy.rejectedSinceLoss = rejectedSinceLoss;
    copy.wasReopened = wasReopened;
    copy.needsReview = needsReview;
    copy.resolvedAsApplied = resolvedAsApplied;
    copy.ruledOutByOperator = ruledOutByOperator;
    copy.ruledOutByReconciler = ruledOutByReconciler;
    copy.missed = missed;
    copy.found = found;
    copy.conflict = conflict;
    copy.claimsBeforeLoss = claimsBeforeLoss;
    copy.possibleDuplicate = possibleDuplicate;
    copy.webhook = webhook;
    copy.disputed = disputed;
    copy.reversedGeneration = reversedGeneration;
    copy.lateReports = lateReports;
    copy.hasDoubtfulDecline = hasDoubtfulDecline;
    copy.finalPermits = finalPermits;
    copy.windowIsTooLong = windowIsTooLong;
    copy.hasStartTime = hasStartTime;
    copy.beforeStartTime = beforeStartTime;
    copy.unreportedGeneration = unreportedGeneration;

    copy.leaseExpired = leaseExpired;
    copy.deadlinePassed = deadlinePassed;
    copy.ledger = ledger;
    copy.windowPassed = windowPassed;
    System.arraycopy(permits, 0, copy.permits, 0, permits.length);
    return copy;
  }

  /**
   * Packs the fields into a {@code long}, or unpacks them. Only stored data that the model checker
   * needs to distinguish states is included. Counters such as {@link #lostLeases} are omitted,
   * because the model checker allows too few claims for them to reach their limits. The numbers are
   * field widths in bits.
   */
  void packOrUnpack(Bits bits) {
    epoch = bits.number(epoch, 1);
    scopeDisabled = bits.flag(scopeDisabled);
    work = bits.constant(work, WORK_STATES, 3);
    dispatch = bits.constant(dispatch, DISPATCH_STATES, 2);
    reason = bits.flag(reason == Reason.AWAITING_OUTCOME) ? Reason.AWAITING_OUTCOME : Reason.NONE;
    generation = bits.number(generation, 3);
    attempt = bits.number(attempt, 3);
    lastAttempt = bits.number(lastAttempt, 3);
    cancelRequested = bits.flag(cancelRequested);
    rejected = bits.flag(rejected);
    failoverLoss = bits.flag(failoverLoss);
    restoreLoss = bits.flag(restoreLoss);
    hadLoss = bits.flag(hadLoss);
    rejectedSinceLoss = bits.flag(rejectedSinceLoss);
    wasReopened = bits.flag(wasReopened && generation == 0);
    needsReview = bits.flag(needsReview);
    resolvedAsApplied = bits.flag(resolvedAsApplied);
    ruledOutByOperator = bits.flag(ruledOutByOperator);
    ruledOutByReconciler = bits.flag(ruledOutByReconciler);
    found = bits.constant(found, FOUND_STATES, 1);
    reversedGeneration = bits.number(reversedGeneration, 2);
    conflict = bits.flag(conflict);
    claimsBeforeLoss = bits.number(claimsBeforeLoss, 3);
    windowIsTooLong = bits.flag(windowIsTooLong);
    hasStartTime = bits.flag(hasStartTime);
    for (int i = 0; i < permits.length; i++) {
      permits[i] = bits.constant(permits[i], PERMIT_STATES, 4);
    }
    ledger = bits.number(ledger, permits.length);
  }

  boolean hasSucceeded() {
    return work == Work.SUCCEEDED;
  }

  boolean isFinished() {
    return work != Work.ABSENT && dispatch == Dispatch.ABSENT;
  }

  boolean isFailedOrCanceled() {
    return work == Work.FAILED || work == Work.CANCELED;
  }

  boolean isReversed(int attemptGeneration) {
    return reversedGeneration > 0 && attemptGeneration == reversedGeneration;
  }

  /** Returns the last generation that has sent or may have sent, even if it is still running. */
  int lastSender() {
    return last(permit -> permit != Permit.ABSENT && permit != Permit.NOT_SENT);
  }

  /** Whether no loss and no earlier attempt can have created an operation. */
  boolean isFirstRequest(int attemptGeneration) {
    return !hadLoss
        && Arrays.stream(permits, 1, attemptGeneration)
            .allMatch(permit -> permit == Permit.NOT_SENT);
  }

  /** Whether an operation that no attempt has named was declined or taken back. */
  boolean hasDeclineWithoutAttempt() {
    return found == Found.FINISHED || hasReversalWithoutAttempt();
  }

  boolean hasReversalWithoutAttempt() {
    return reversedGeneration > 0 && permits[reversedGeneration].isUnanswered();
  }

  boolean hasOpenLoss() {
    return failoverLoss || restoreLoss;
  }

  boolean hasOpenOperation() {
    return has(Permit.ACCEPTED) || found == Found.OPEN;
  }

  /** Returns the bit of each generation whose request is unanswered and open. */
  int unanswered() {
    int generations = 0;
    for (int i = 0; i < permits.length; i++) {
      generations |= permits[i].isOpen() ? 1 << i : 0;
    }
    return generations;
  }

  boolean isScheduled() {
    return hasStartTime && beforeStartTime;
  }

  /** Returns whether the dispatch row matches the worker's claim. */
  boolean isLeasedTo(Actor worker) {
    return dispatch == Dispatch.LEASED && epoch == worker.epoch && generation == worker.generation;
  }

  /** Whether a handoff of this claim may commit. */
  boolean allowsEffect(Actor worker) {
    return isLeasedTo(worker)
        && !worker.claimLost
        && !cancelRequested
        && !scopeDisabled
        && !leaseExpired
        && !deadlinePassed;
  }

  /** Whether the current claim has a committed handoff. */
  boolean hasHandoff() {
    return (ledger >> generation & 1) == 1;
  }

  boolean isInLedger(Actor worker) {
    return (ledger >> worker.generation & 1) == 1;
  }

  /** Returns whether the job has had fewer than the maximum number of claims. */
  boolean hasClaimsLeft() {
    return lastPermit() < maxClaims;
  }

  int count(Predicate<Permit> condition) {
    int count = 0;
    for (Permit permit : permits) {
      count += condition.test(permit) ? 1 : 0;
    }
    return count;
  }

  boolean has(Permit expected) {
    return count(permit -> permit == expected) > 0;
  }

  /** Replaces what is known about the attempts before the given generation. */
  void replace(Permit from, Permit to, int beforeGeneration) {
    for (int i = 0; i < beforeGeneration; i++) {
      permits[i] = permits[i] == from ? to : permits[i];
    }
  }

  void replace(Permit from, Permit to) {
    replace(from, to, permits.length);
  }

  /** Returns the last generation whose attempt meets the condition, or 0. */
  int last(Predicate<Permit> condition) {
    int last = permits.length - 1;
    while (last > 0 && !condition.test(permits[last])) {
      last--;
    }
    return last;
  }

  /** Returns the last lease generation that has a permit. */
  int lastPermit() {
    return last(permit -> permit != Permit.ABSENT);
  }

  /** Returns the stored states of the permits. A job that has succeeded has one applied permit. */
  String permitStates() {
    int applied =
        last(Permit::isSuccess) > 0 ? last(Permit::isSuccess) : last(Permit::mayHaveEffect);
    StringJoiner text = new StringJoiner(" ");
    for (int i = 1; i <= lastPermit(); i++) {
      if (dispatch == Dispatch.LEASED && i == generation) {
        text.add("admitted");
      } else if (hasSucceeded() && i == applied) {
        text.add("applied");
      } else {
        text.add(permits[i].mayHaveEffect() ? "unknown" : "no_effect");
      }
    }
    return (hasSucceeded() && applied == 0 ? text.add("applied") : text).toString();
  }

  /** A permit of a finished job keeps its state, unless its effect is ruled out. */
  void clearFinalPermits() {
    String[] states = finalPermits.split(" ", -1);
    for (int i = 0; i < Math.min(states.length, lastPermit()); i++) {
      if (states[i].equals("unknown") && !permits[i + 1].mayHaveEffect()) {
        states[i] = "no_effect";
      }
    }
    finalPermits = String.join(" ", states);
  }

  /** Formats the job's rows for comparison with {@link Library#read}. */
  @Override
  public String toString() {
    StringJoiner text = new StringJoiner(" ");
    if (isFinished()) {
      text.add("%s [%s]".formatted(work, finalPermits));
    } else {
      text.add(dispatch + (reason == Reason.NONE ? "" : " " + reason));
      text.add("[%s]".formatted(permitStates()));
      text.add(
          "attempt %d lost %d decode_failures %d".formatted(attempt, lostLeases, decodeFailures));
    }
    text.add("canceled %s rejected %s".formatted(cancelRequested, rejected && !hasSucceeded()));
    text.add("scheduled " + (isScheduled() && !hasSucceeded()));
    text.add("conflict " + (conflict || possibleDuplicate));
    return text.toString().toLowerCase(Locale.ROOT);
  }

  /** Returns a key that is equal for states with the same future behavior. */
  String stateKey() {
    return toString()
        + Arrays.asList(permits).subList(1, lastPermit() + 1)
        + unreportedGeneration
        + restoreLoss
        + hadLoss
        + rejectedSinceLoss
        + (wasReopened && generation == 0)
        + claimsBeforeLoss
        + webhook
        + disputed
        + hasDoubtfulDecline
        + reversedGeneration
        + (has(Permit.ACCEPTED) || has(Permit.DECLINED) || has(Permit.APPLIED) ? lateReports : 0)
        + resolvedAsApplied
        + ruledOutByOperator
        + ruledOutByReconciler
        + missed
        + found
        + hasHandoff()
        + leaseExpired
        + deadlinePassed
        + scopeDisabled;
  }
}
