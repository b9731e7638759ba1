package dev.handofffence.internal.model;

import static dev.handofffence.internal.model.Tables.Dispatch.ABSENT;
import static dev.handofffence.internal.model.Tables.Dispatch.LEASED;
import static dev.handofffence.internal.model.Tables.Dispatch.READY;
import static dev.handofffence.internal.model.Tables.Dispatch.SUSPENDED;

import dev.handofffence.internal.model.Contract.Safety;
import dev.handofffence.internal.model.Tables.Dispatch;
import dev.handofffence.internal.model.Tables.Permit;
import dev.handofffence.internal.model.Tables.Reason;
import dev.handofffence.internal.model.Tables.Work;
import java.util.Arrays;
import java.util.Set;

/**
 * The preconditions and writes of each transaction in the protocol model (protocol sections 4, 5
 * and 7). The methods assume that the rows are locked. A test can disable any {@link Rule} to show
 * that the protocol fails without it.
 */
final class Transitions {

  /** Consecutive decode failures after which a job is suspended. */
  static final int MAX_DECODE_FAILURES = 10;

  /** The maximum number of lost leases that do not count as attempts. */
  static final int MAX_LOST_LEASES = 100;

  private final Contract contract;
  private final Set<Rule> rules;

  Transitions(Contract contract, Set<Rule> rules) {
    this.contract = contract;
    this.rules = rules;
  }

  void enqueue(Tables tables) {
    tables.work = Work.ENQUEUED;
    tables.dispatch = READY;
    tables.dispatchEpoch = tables.epoch;
    tables.revision = 1;
    tables.hasStartTime = tables.beforeStartTime;
  }

  /** Returns whether a worker that has read the given active epoch can claim the job. */
  boolean mayClaim(Tables tables, int epoch) {
    return tables.dispatch == READY
        && tables.dispatchEpoch == epoch
        && !tables.isScheduled()
        && !missesWindow(tables)
        && !(tables.deadlinePassed && has(Rule.CLAIM_BEFORE_DEADLINE));
  }

  void claim(Tables tables) {
    tables.dispatch = LEASED;
    tables.leaseExpired = false;
    tables.attempt++;
    tables.lastAttempt = Math.max(tables.attempt, tables.lastAttempt);
    tables.generation++;
    tables.revision++;
    tables.permits[tables.generation] = Permit.ADMITTED;
  }

  /** Ends the current claim. */
  void endClaim(Tables tables, Exit exit) {

    Permit permit = exit.permit;
    if (exit == Exit.LOST) {
      permit = lostPermit(tables);
    }
    tables.permits[tables.generation] = permit;
    if (permit == Permit.APPLIED) {
      recordSuccess(tables, Rule.CURRENT_DUPLICATE_IS_CONFLICT);
      removeDispatch(tables);
      return;
    } else if (tables.effectConfirmed) {
      tables.conflict |= exit == Exit.REJECTED;
      resolveApplied(tables);
      return;
    }
    boolean isUncountedLoss =
        exit == Exit.LOST
            && tables.lostLeases < MAX_LOST_LEASES
            && has(Rule.LOST_LEASE_USES_NO_ATTEMPT);
    boolean isReleased = exit.isRelease && has(Rule.RELEASE_USES_NO_ATTEMPT);
    tables.attempt -= isUncountedLoss || isReleased ? 1 : 0;
    tables.lostLeases += isUncountedLoss ? 1 : 0;
    tables.decodeFailures = exit == Exit.UNAVAILABLE ? tables.decodeFailures + 1 : 0;
    tables.ambiguous =
        permit == Permit.UNRESOLVED || (tables.ambiguous && has(Rule.AMBIGUITY_PERSISTS));
    if (exit == Exit.REJECTED && contract.safety() == Safety.PROVIDER_KEYED) {
      settleAllAsNoEffect(tables);
    }
    if (exit == Exit.PENDING) {
      writeDispatch(tables, SUSPENDED, Reason.AWAITING_OUTCOME);
    } else {
      applyTransition(tables, exit != Exit.NO_EFFECT && exit != Exit.REJECTED);
    }
    tables.keyRejected = exit == Exit.REJECTED && contract.safety() == Safety.PROVIDER_KEYED;
  }

  /**
   * Returns whether the fence refuses a handoff because there is evidence of an effect (DUR140).
   */
  boolean refusesHandoff(Tables tables) {
    return (tables.effectConfirmed && has(Rule.SUCCESS_REFUSES_HANDOFF))
        || (tables.latePending && !contract.isRepeatable() && has(Rule.PENDING_REFUSES_HANDOFF));
  }

  /**
   * Records a success that a webhook reports. The report belongs to no claim, so it uses lease
   * generation 0.
   */
  void complete(Tables tables) {
    recordEvidence(tables, 0, Exit.SUCCEEDED);
  }

  /**
   * Records the outcome of a stale claim.
   *
   * @param generation the claim's lease generation, or 0 if a failover or restore lost its permit
   */
  void reportLate(Tables tables, int generation, Exit exit) {
    if (exit == Exit.SUCCEEDED) {
      recordSuccess(tables, Rule.LATE_DUPLICATE_IS_CONFLICT);
    }
    if (exit.isAccepted()) {
      recordEvidence(tables, generation, exit);
    } else if (exit.permit == Permit.NO_EFFECT) {
      if (tables.permits[generation] == Permit.UNRESOLVED) {
        tables.permits[generation] = Permit.NO_EFFECT;
      }
      tables.ambiguous &= has(Rule.LATE_OUTCOME_KEEPS_AMBIGUITY);
    }
  }

  private void recordSuccess(Tables tables, Rule duplicateIsConflict) {
    tables.conflict |= tables.attemptSucceeded && has(duplicateIsConflict);
    tables.attemptSucceeded = !contract.isRepeatable();
  }

  private void recordEvidence(Tables tables, int generation, Exit exit) {
    boolean wasRuledOut =
        tables.isFailedOrCanceled() || tables.permits[generation] == Permit.NO_EFFECT;
    boolean isHarmless =
        (contract.safety() == Safety.IDEMPOTENT
                && (tables.hasSucceeded() || tables.effectConfirmed))
            || (exit == Exit.PENDING && tables.keyRejected);
    tables.conflict |= wasRuledOut && !isHarmless && has(Rule.UNEXPECTED_EFFECT_IS_CONFLICT);
    if (tables.hasSucceeded()) {
      return;
    }
    tables.effectConfirmed |= exit == Exit.SUCCEEDED;
    tables.latePending |= exit == Exit.PENDING;
    if (tables.isFinished()) {
      return;
    }
    tables.ambiguous = true;
    tables.revision++;
    if (tables.permits[generation] == Permit.NO_EFFECT) {
      tables.permits[generation] = Permit.UNRESOLVED;
    }
    if (tables.dispatch != LEASED && tables.effectConfirmed) {
      resolveApplied(tables);
    } else if (tables.dispatch != LEASED) {
      moveToActiveEpoch(tables, true);
      tables.decodeFailures = 0;
      writeDispatch(tables, SUSPENDED, Reason.AWAITING_OUTCOME);
    }
  }

  private static void settleAllAsNoEffect(Tables tables) {
    for (int generation = 1; generation <= tables.generation; generation++) {
      if (tables.permits[generation] == Permit.UNRESOLVED) {
        tables.permits[generation] = Permit.NO_EFFECT;
      }
    }
    tables.ambiguous = false;
    tables.latePending = false;
    tables.markedByFailover = false;
  }

  /** Returns the permit state of a claim that ends without an outcome. */
  private Permit lostPermit(Tables tables) {
    boolean isRecorded = tables.hasHandoff() && has(Rule.RECORDED_HANDOFF_IS_AMBIGUOUS);
    boolean needsNoHandoff =
        contract.safety() == Safety.IDEMPOTENT && has(Rule.IDEMPOTENT_NEEDS_NO_HANDOFF);
    boolean mayBeLost = isAmbiguous(tables) && has(Rule.RECORD_CAN_BE_LOST);
    return isRecorded || needsNoHandoff || mayBeLost || !has(Rule.MISSING_RECORD_IS_NO_EFFECT)
        ? Permit.UNRESOLVED
        : Permit.NO_EFFECT;
  }

  /**
   * Returns whether the job is overdue, so that a worker must decide its next state. A leased job
   * is overdue when its lease has expired. A ready job is overdue when its deadline or idempotency
   * window has passed.
   */
  boolean isOverdue(Tables tables) {
    return !tables.isOfOlderEpoch()
        && ((tables.dispatch == LEASED && tables.leaseExpired)
            || (tables.dispatch == READY && (tables.deadlinePassed || missesWindow(tables))));
  }

  void recoverOverdue(Tables tables) {
    if (tables.dispatch == LEASED) {
      endClaim(tables, Exit.LOST);
    } else {
      tables.decodeFailures = 0;
      applyTransition(tables, true);
    }
  }

  /**
   * Marks an unfinished job as ambiguous if a failover may have lost one of the job's claims. For a
   * finished job, only notes the failover, so that a later retry makes the job ambiguous.
   */
  void recoverFromFailover(Tables tables) {
    if (tables.isFinished()) {
      tables.markedByFailover = true;
    } else if (!tables.isScheduled()
        && !tables.scopeDisabled
        && has(Rule.FAILOVER_MARKS_DUE_JOBS)) {
      markAmbiguous(tables);
    }
  }

  /** Marks a job as ambiguous because it was enqueued during the replay period. */
  void markRepeatedEnqueue(Tables tables) {
    tables.windowIsTooLong = !has(Rule.REPEATED_ENQUEUE_INHERITS_WINDOW);
    if (has(Rule.REPEATED_ENQUEUE_IS_AMBIGUOUS)) {
      markAmbiguous(tables);
    }
  }

  private void markAmbiguous(Tables tables) {
    tables.markedByFailover =
        !tables.ambiguous && !(tables.isOfOlderEpoch() && has(Rule.NO_LOSS_KEEPS_RESTORED));
    tables.ambiguous = true;
    tables.revision++;
    if (tables.dispatch == READY && !contract.isRepeatable()) {
      writeDispatch(tables, SUSPENDED, contract.safety().suspendReason);
    }
  }

  /** Returns whether a failover is the only cause of the job's ambiguity. */
  boolean isClearedByNoDataLoss(Tables tables) {
    boolean isUnresolved = Arrays.asList(tables.permits).contains(Permit.UNRESOLVED);
    return tables.markedByFailover
        && tables.ambiguous
        && !(isUnresolved && has(Rule.NO_LOSS_KEEPS_UNRESOLVED))
        && !((tables.effectConfirmed || tables.latePending) && has(Rule.NO_LOSS_KEEPS_EVIDENCE));
  }

  void confirmNoDataLoss(Tables tables) {
    tables.ambiguous = false;
    tables.markedByFailover = false;
    tables.windowPassed = false;
    tables.revision++;
    if (tables.dispatch == SUSPENDED && tables.reason != Reason.CONTRACT_UNAVAILABLE) {
      resetAndTransition(tables, true);
    }
  }

  boolean mayReschedule(Tables tables) {
    return tables.dispatch == READY && !tables.isOfOlderEpoch() && !tables.deadlinePassed;
  }

  /** Sets a start time in the future. */
  void reschedule(Tables tables) {
    tables.hasStartTime = true;
    tables.beforeStartTime = true;
    resetAndTransition(tables, true);
  }

  boolean mayCancel(Tables tables) {
    return tables.dispatch != ABSENT;
  }

  void cancel(Tables tables) {
    tables.cancelRequested = true;
    moveToActiveEpoch(tables, true);
    if (tables.dispatch == LEASED || tables.reason == Reason.AWAITING_OUTCOME) {
      tables.revision++;
    } else {
      resetAndTransition(tables, false);
    }
  }

  void disableScope(Tables tables) {
    tables.scopeDisabled = true;
    if (tables.effectConfirmed) {
      return;
    }
    if (tables.dispatch == LEASED) {
      tables.permits[tables.generation] = lostPermit(tables);
      tables.ambiguous = tables.permits[tables.generation] == Permit.UNRESOLVED;
    }
    if ((tables.dispatch == READY || tables.dispatch == LEASED) && has(Rule.DISABLING_SUSPENDS)) {
      writeDispatch(tables, SUSPENDED, Reason.SCOPE_DISABLED);
    }
  }

  boolean mayRelease(Tables tables) {
    return !tables.scopeDisabled
        && tables.dispatch != ABSENT
        && (tables.isOfOlderEpoch() || tables.reason == Reason.CONTRACT_UNAVAILABLE);
  }

  /**
   * Releases a job that belongs to an older epoch or was suspended after decoding failures. An
   * existing lease stays until it expires, because its worker may still send.
   *
   * @param isRestored whether the store was restored and may have lost the record of an effect
   */
  void release(Tables tables, boolean isRestored) {
    moveToActiveEpoch(tables, isRestored);
    if (tables.dispatch == READY || tables.reason == Reason.CONTRACT_UNAVAILABLE) {
      resetAndTransition(tables, true);
    } else {
      tables.revision++;
    }
  }

  /** Returns whether the job can be resolved. */
  boolean mayResolve(Tables tables) {
    return isAmbiguous(tables) && (tables.dispatch == SUSPENDED || tables.dispatch == READY);
  }

  /** Records the effect on the last unresolved permit, or on a new permit if none is unresolved. */
  void resolveApplied(Tables tables) {
    int generation = tables.generation;
    while (generation > 0 && tables.permits[generation] != Permit.UNRESOLVED) {
      generation--;
    }
    tables.permits[generation > 0 ? generation : tables.generation + 1] = Permit.APPLIED;
    removeDispatch(tables);
  }

  /** Records that the effect did not happen and can no longer happen. */
  void resolveNotApplied(Tables tables) {
    tables.windowPassed = false;
    settleAllAsNoEffect(tables);
    tables.dispatchEpoch = tables.epoch;
    if (contract.safety() == Safety.MANUAL_RESOLUTION
        && !tables.scopeDisabled
        && !tables.cancelRequested) {
      tables.decodeFailures = 0;
      writeDispatch(tables, SUSPENDED, Reason.MANUAL_RESOLUTION);
    } else {
      resetAndTransition(tables, true);
    }
  }

  boolean mayRetry(Tables tables) {
    boolean isWaiting =
        tables.dispatch == READY
            || (tables.dispatch == SUSPENDED && tables.reason != Reason.AWAITING_OUTCOME);
    boolean isRepeatable = contract.isRepeatable() || !has(Rule.RETRY_ONLY_IF_SAFE);
    return !tables.scopeDisabled
        && !tables.deadlinePassed
        && !missesWindow(tables)
        && !(tables.effectConfirmed && has(Rule.SUCCESS_REFUSES_RETRY))
        && (tables.isFailedOrCanceled()
            || (isWaiting && !tables.cancelRequested && (isRepeatable || !isAmbiguous(tables))));
  }

  /** Grants one additional attempt. */
  void retry(Tables tables) {
    tables.hasStartTime &= tables.dispatch != READY || tables.isOfOlderEpoch();
    if (tables.isFailedOrCanceled()) {
      tables.ambiguous =
          (tables.markedByFailover && has(Rule.FAILOVER_MARKS_RETRIED_JOBS))
              || (tables.latePending && has(Rule.RETRY_AFTER_PENDING_IS_AMBIGUOUS));
      tables.work = Work.ENQUEUED;
      tables.attempt = tables.lastAttempt;
      tables.keyRejected = false;
      tables.generation = has(Rule.RETRY_KEEPS_GENERATION) ? tables.lastPermit() + 1 : 0;
    }
    moveToActiveEpoch(tables, true);
    tables.attempt = Math.min(tables.attempt, contract.attempts() - 1);
    if (has(Rule.RETRY_ONLY_IF_SAFE)) {
      resetAndTransition(tables, true);
    } else {
      writeDispatch(tables, READY, Reason.NONE);
    }
  }

  /** Moves the job to the active epoch. */
  private void moveToActiveEpoch(Tables tables, boolean isRestored) {
    tables.ambiguous |= isRestored && tables.isOfOlderEpoch() && has(Rule.RESTORED_IS_AMBIGUOUS);
    tables.dispatchEpoch = tables.epoch;
  }

  /**
   * Returns whether the job is marked as ambiguous, or belongs to an older epoch. In the latter
   * case, a restore may have lost the record of its effect.
   */
  private boolean isAmbiguous(Tables tables) {
    return tables.ambiguous || (tables.isOfOlderEpoch() && has(Rule.RESTORED_IS_AMBIGUOUS));
  }

  private void resetAndTransition(Tables tables, boolean wantsRetry) {
    tables.decodeFailures = 0;
    applyTransition(tables, wantsRetry);
  }

  /** Applies the first matching transition of protocol section 5. */
  private void applyTransition(Tables tables, boolean wantsRetry) {
    boolean canRetry =
        tables.attempt < contract.attempts() && !tables.deadlinePassed && !tables.cancelRequested;
    boolean isSafe =
        !tables.ambiguous || contract.isRepeatable() || !has(Rule.AMBIGUOUS_IS_SUSPENDED);
    if (tables.scopeDisabled && !tables.cancelRequested) {
      writeDispatch(tables, SUSPENDED, Reason.SCOPE_DISABLED);
    } else if (tables.decodeFailures >= MAX_DECODE_FAILURES && !tables.cancelRequested) {
      writeDispatch(tables, SUSPENDED, Reason.CONTRACT_UNAVAILABLE);
    } else if (missesWindow(tables)) {
      writeDispatch(tables, SUSPENDED, Reason.RECONCILIATION_REQUIRED);
    } else if (wantsRetry && canRetry && isSafe) {
      writeDispatch(tables, READY, Reason.NONE);
    } else if (tables.ambiguous) {
      writeDispatch(tables, SUSPENDED, contract.safety().suspendReason);
    } else {
      tables.work = tables.cancelRequested ? Work.CANCELED : Work.FAILED;
      removeDispatch(tables);
    }
  }

  private void writeDispatch(Tables tables, Dispatch state, Reason reason) {
    tables.hasStartTime &= state != SUSPENDED || has(Rule.SUSPENSION_KEEPS_START_TIME);
    tables.dispatch = state;
    tables.reason = reason;
    tables.leaseExpired = false;
    tables.revision++;
  }

  private void removeDispatch(Tables tables) {
    writeDispatch(tables, ABSENT, Reason.NONE);
    tables.generation = 0;
    tables.attempt = 0;
    tables.lostLeases = 0;
    tables.decodeFailures = 0;
    tables.cancelRequested = false;
    tables.effectConfirmed = false;
    tables.latePending = false;
    tables.markedByFailover = false;
    tables.hasStartTime &= has(Rule.CANCELLATION_KEEPS_START_TIME);
    tables.ambiguous = false;
  }

  /** Returns whether the job is ambiguous and its idempotency window has passed. */
  private boolean missesWindow(Tables tables) {
    return tables.ambiguous
        && tables.windowPassed
        && !tables.windowIsTooLong
        && has(Rule.REPEAT_WITHIN_WINDOW);
  }

  private boolean has(Rule rule) {
    return rules.contains(rule);
  }
}
