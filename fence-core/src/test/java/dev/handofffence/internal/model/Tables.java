package dev.handofffence.internal.model;

import java.util.Arrays;
import java.util.Locale;
import java.util.StringJoiner;

/** The database in the protocol model: the rows of a single job, its scope and the store. */
final class Tables {

  /**
   * The {@code work} row. Success is not stored: an {@code ENQUEUED} job without a dispatch row has
   * succeeded.
   */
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

  /** The number of lost leases that did not count as attempts. */
  int lostLeases;

  int decodeFailures;
  boolean cancelRequested;
  boolean ambiguous;

  /**
   * A webhook or a stale claim reported a success, either while the job was leased or after the job
   * had failed or been canceled.
   */
  boolean effectConfirmed;

  /**
   * A stale claim reported a pending operation, and no later evidence has shown that the operation
   * had no effect.
   */
  boolean latePending;

  /**
   * An attempt (not a webhook) reported a success. If another attempt does so too, the effect has
   * happened twice. Never set if the job is safe to repeat.
   */
  boolean attemptSucceeded;

  boolean conflict;

  /** A failover made the job ambiguous, or occurred after the job had finished. */
  boolean markedByFailover;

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
   * The job is {@code PROVIDER_KEYED}, and it finished because the provider rejected it. Set only
   * in {@link ConformanceTest}.
   */
  boolean keyRejected;

  /**
   * Whether the lease has expired. This flag and the next three represent the clock instead of
   * stored data, so a server crash does not revert them.
   */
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

  private final int maxClaims;

  /**
   * Creates empty tables for a job that is claimed at most {@code maxClaims} times. The permit
   * array is larger than that, because an operator's retry skips a lease generation, and because
   * resolving a job can add a permit.
   */
  Tables(int maxClaims) {
    this.maxClaims = maxClaims;
    permits = new Permit[2 * maxClaims + 2];
    Arrays.fill(permits, Permit.ABSENT);
  }

  Tables copy() {
    Tables copy = new Tables(maxClaims);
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
    copy.lostLeases = lostLeases;
    copy.decodeFailures = decodeFailures;
    copy.cancelRequested = cancelRequested;
    copy.ambiguous = ambiguous;
    copy.effectConfirmed = effectConfirmed;
    copy.latePending = latePending;
    copy.attemptSucceeded = attemptSucceeded;
    copy.conflict = conflict;
    copy.markedByFailover = markedByFailover;
    copy.windowIsTooLong = windowIsTooLong;
    copy.hasStartTime = hasStartTime;
    copy.beforeStartTime = beforeStartTime;
    copy.unreportedGeneration = unreportedGeneration;
    copy.keyRejected = keyRejected;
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
    effectConfirmed = bits.flag(effectConfirmed);
    latePending = bits.flag(latePending);
    attemptSucceeded = bits.flag(attemptSucceeded);
    conflict = bits.flag(conflict);
    markedByFailover = bits.flag(markedByFailover);
    windowIsTooLong = bits.flag(windowIsTooLong);
    hasStartTime = bits.flag(hasStartTime);
    for (int i = 1; i < permits.length; i++) {
      permits[i] = bits.constant(permits[i], PERMIT_STATES, 3);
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
    int used = 0;
    for (Permit permit : permits) {
      used += permit == Permit.ABSENT ? 0 : 1;
    }
    return used < maxClaims;
  }

  /** Returns the last lease generation that has a permit. */
  int lastPermit() {
    int last = permits.length - 1;
    while (last > 0 && permits[last] == Permit.ABSENT) {
      last--;
    }
    return last;
  }

  /** Formats the job's rows for comparison with {@link Library#read}. */
  @Override
  public String toString() {
    StringJoiner text = new StringJoiner(" ");
    if (isFinished()) {
      text.add(hasSucceeded() ? "succeeded" : "%s revision %d".formatted(work, revision));
    } else {
      text.add(dispatch + (reason == Reason.NONE ? "" : " " + reason));
      text.add("revision %d claim %d".formatted(revision, generation));
      text.add(
          "attempt %d lost %d decode_failures %d".formatted(attempt, lostLeases, decodeFailures));
      text.add(
          "older_epoch %s canceled %s ambiguous %s"
              .formatted(isOfOlderEpoch(), cancelRequested, ambiguous));
    }
    for (int i = 1; i < permits.length; i++) {
      if (permits[i] != Permit.ABSENT) {
        text.add(i + ":" + permits[i]);
      }
    }
    text.add("scheduled %s conflict %s".formatted(isScheduled() && !hasSucceeded(), conflict));
    return text.toString().toLowerCase(Locale.ROOT);
  }

  /** Returns a key that is equal for states with the same future behavior. */
  String stateKey() {
    String rows = toString().replaceFirst(" revision \\d+", "");
    return rows
        + unreportedGeneration
        + keyRejected
        + latePending
        + attemptSucceeded
        + hasHandoff()
        + effectConfirmed
        + leaseExpired
        + deadlinePassed
        + scopeDisabled;
  }
}
