package dev.handofffence.internal.model;

import java.util.Arrays;
import java.util.Locale;
import java.util.StringJoiner;

/** The rows of the modeled job, its scope and the store. */
final class Tables {

  /** The {@code work} row. Success is not stored; a missing dispatch row implies it. */
  enum Work {
    ABSENT,
    ENQUEUED,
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
    CONTRACT_UNAVAILABLE,
    AWAITING_OUTCOME,
    SCOPE_DISABLED
  }

  /** A row of {@code permit}. */
  enum Permit {
    ABSENT,
    ADMITTED,
    NO_EFFECT,
    APPLIED,
    UNRESOLVED
  }

  private static final Work[] WORK_STATES = Work.values();
  private static final Dispatch[] DISPATCH_STATES = Dispatch.values();
  private static final Permit[] PERMIT_STATES = Permit.values();

  int epoch;
  boolean scopeDisabled;

  Work work = Work.ABSENT;

  Dispatch dispatch = Dispatch.ABSENT;
  Reason reason = Reason.NONE;
  int dispatchEpoch;
  int revision;
  int generation;
  int attempt;

  /** The highest attempt number of any claim. */
  int lastAttempt;

  int lost;
  int decodeFailures;
  boolean cancelRequested;
  boolean ambiguous;

  /** A success arrived during the current lease, or after the job failed or was canceled. */
  boolean confirmed;

  /** A stale claim reported a pending operation that has not been ruled out since. */
  boolean latePending;

  /** An attempt (not a webhook) reported a success. A second report implies a duplicate send. */
  boolean attemptSucceeded;

  boolean conflict;

  /** A failover is the first cause of the job's ambiguity. */
  boolean markedByFailover;

  /** The idempotency window outlasts the key. Set only if a rule is disabled. */
  boolean windowIsTooLong;

  boolean hasStartTime;

  /** The last claim that ended without an outcome, or 0. Only {@link Action} uses it. */
  int unreported;

  /** The rejection of its provider key finished the job. Only {@link Action} causes this. */
  boolean keyRejected;

  /** Expiry depends on time, so it is not stored and survives a crash. */
  boolean leaseExpired;

  boolean deadlinePassed;
  boolean windowPassed;
  boolean beforeStartTime;

  /** Indexed by lease generation; index 0 is unused. */
  final Permit[] permits;

  /**
   * The handoff records and the application's ledger: one bit for each generation whose handoff has
   * committed.
   */
  int ledger;

  private final int claims;

  /**
   * Creates empty tables for the given claim bound, with capacity for the generation that a retry
   * skips and the permit that evidence adds.
   */
  Tables(int claims) {
    this.claims = claims;
    permits = new Permit[2 * claims + 2];
    Arrays.fill(permits, Permit.ABSENT);
  }

  Tables copy() {
    Tables copy = new Tables(claims);
    copy.epoch = epoch;
    copy.scopeDisabled = scopeDisabled;
    copy.work = work;
    copy.dispatch = dispatch;
    copy.reason = reason;
    copy.dispatchEpoch = dispatchEpoch;
    copy.revision = revision;
    copy.generation = generation;
    copy.attempt = attempt;
    copy.lastAttempt = lastAttempt;
    copy.lost = lost;
    copy.decodeFailures = decodeFailures;
    copy.cancelRequested = cancelRequested;
    copy.ambiguous = ambiguous;
    copy.confirmed = confirmed;
    copy.latePending = latePending;
    copy.attemptSucceeded = attemptSucceeded;
    copy.conflict = conflict;
    copy.markedByFailover = markedByFailover;
    copy.windowIsTooLong = windowIsTooLong;
    copy.hasStartTime = hasStartTime;
    copy.beforeStartTime = beforeStartTime;
    copy.unreported = unreported;
    copy.keyRejected = keyRejected;
    copy.leaseExpired = leaseExpired;
    copy.deadlinePassed = deadlinePassed;
    copy.ledger = ledger;
    copy.windowPassed = windowPassed;
    System.arraycopy(permits, 0, copy.permits, 0, permits.length);
    return copy;
  }

  /**
   * Packs or unpacks the fields that distinguish states. The others cannot affect a search within
   * its bounds.
   */
  void visit(Bits bits) {
    epoch = bits.number(epoch, 1);
    scopeDisabled = bits.flag(scopeDisabled);
    work = bits.constant(work, WORK_STATES, 2);
    dispatch = bits.constant(dispatch, DISPATCH_STATES, 2);
    boolean isUnavailable = bits.flag(reason == Reason.CONTRACT_UNAVAILABLE);
    Reason other =
        bits.flag(reason == Reason.AWAITING_OUTCOME) ? Reason.AWAITING_OUTCOME : Reason.NONE;
    reason = isUnavailable ? Reason.CONTRACT_UNAVAILABLE : other;
    dispatchEpoch = bits.number(dispatchEpoch, 1);
    generation = bits.number(generation, 3);
    attempt = bits.number(attempt, 3);
    lastAttempt = bits.number(lastAttempt, 3);
    cancelRequested = bits.flag(cancelRequested);
    ambiguous = bits.flag(ambiguous);
    confirmed = bits.flag(confirmed);
    latePending = bits.flag(latePending);
    attemptSucceeded = bits.flag(attemptSucceeded);
    conflict = bits.flag(conflict);
    markedByFailover = bits.flag(markedByFailover);
    windowIsTooLong = bits.flag(windowIsTooLong);
    hasStartTime = bits.flag(hasStartTime);
    for (int g = 1; g < permits.length; g++) {
      permits[g] = bits.constant(permits[g], PERMIT_STATES, 3);
    }
    ledger = bits.number(ledger, permits.length);
  }

  boolean hasSucceeded() {
    return work == Work.ENQUEUED && dispatch == Dispatch.ABSENT;
  }

  boolean isFinished() {
    return work != Work.ABSENT && dispatch == Dispatch.ABSENT;
  }

  boolean isFailedOrCanceled() {
    return work == Work.FAILED || work == Work.CANCELED;
  }

  boolean isScheduled() {
    return hasStartTime && beforeStartTime;
  }

  boolean isOfOlderEpoch() {
    return dispatchEpoch != epoch;
  }

  /** Returns whether the dispatch row matches the worker's claim. */
  boolean isLeasedTo(Actor worker) {
    return dispatch == Dispatch.LEASED && epoch == worker.epoch && generation == worker.generation;
  }

  /** Whether a handoff of this claim may commit. */
  boolean allowsEffect(Actor worker) {
    return isLeasedTo(worker)
        && !worker.isLost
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

  /** Returns whether the claim bound allows another claim. */
  boolean hasClaimsLeft() {
    int used = 0;
    for (Permit permit : permits) {
      used += permit == Permit.ABSENT ? 0 : 1;
    }
    return used < claims;
  }

  /** Returns the last lease generation that has a permit. */
  int lastPermit() {
    int last = permits.length - 1;
    while (last > 0 && permits[last] == Permit.ABSENT) {
      last--;
    }
    return last;
  }

  /** Returns all values that the library stores for the job. */
  @Override
  public String toString() {
    StringJoiner text = new StringJoiner(" ");
    if (isFinished()) {
      text.add(hasSucceeded() ? "succeeded" : "%s revision %d".formatted(work, revision));
    } else {
      text.add(dispatch + (reason == Reason.NONE ? "" : " " + reason));
      text.add("revision %d claim %d".formatted(revision, generation));
      text.add("attempt %d lost %d declined %d".formatted(attempt, lost, decodeFailures));
      text.add(
          "old %s canceled %s ambiguous %s"
              .formatted(isOfOlderEpoch(), cancelRequested, ambiguous));
    }
    for (int g = 1; g < permits.length; g++) {
      if (permits[g] != Permit.ABSENT) {
        text.add(g + ":" + permits[g]);
      }
    }
    text.add("scheduled %s conflict %s".formatted(isScheduled() && !hasSucceeded(), conflict));
    return text.toString().toLowerCase(Locale.ROOT);
  }

  /** Returns a key that is equal for states with the same future behavior. */
  String stateKey() {
    String rows = toString().replaceFirst(" revision \\d+", "");
    return rows
        + unreported
        + keyRejected
        + latePending
        + attemptSucceeded
        + hasHandoff()
        + confirmed
        + leaseExpired
        + deadlinePassed
        + scopeDisabled;
  }
}
