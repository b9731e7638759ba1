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
 * The preconditions and writes of each transaction (protocol sections 4, 5 and 7). The caller holds
 * the row locks.
 */
final class Transitions {

  /** Consecutive decode failures after which a job is suspended. */
  static final int MAX_DECODE_FAILURES = 10;

  /** The number of lost leases that do not count as attempts. */
  static final int MAX_LOST_LEASES = 100;

  private final Contract contract;
  private final Set<Rule> rules;

  Transitions(Contract contract, Set<Rule> rules) {
    this.contract = contract;
    this.rules = rules;
  }

  void enqueue(Tables t) {
    t.work = Work.ENQUEUED;
    t.dispatch = READY;
    t.dispatchEpoch = t.epoch;
    t.revision = 1;
    t.hasStartTime = t.beforeStartTime;
  }

  /** Returns whether a worker that has read the given active epoch can claim the job. */
  boolean mayClaim(Tables t, int epoch) {
    return t.dispatch == READY
        && t.dispatchEpoch == epoch
        && !t.isScheduled()
        && !missesWindow(t)
        && !(t.deadlinePassed && has(Rule.CLAIM_BEFORE_DEADLINE));
  }

  void claim(Tables t) {
    t.dispatch = LEASED;
    t.leaseExpired = false;
    t.attempt++;
    t.lastAttempt = Math.max(t.attempt, t.lastAttempt);
    t.generation++;
    t.revision++;
    t.permits[t.generation] = Permit.ADMITTED;
  }

  /** Ends the current claim. */
  void end(Tables t, Exit exit) {

    Permit permit = exit.permit;
    if (exit == Exit.LOST) {
      permit = lostPermit(t);
    }
    t.permits[t.generation] = permit;
    if (permit == Permit.APPLIED) {
      recordSuccess(t, Rule.CURRENT_DUPLICATE_IS_CONFLICT);
      removeDispatch(t);
      return;
    } else if (t.confirmed) {
      t.conflict |= exit == Exit.REJECTED;
      resolveApplied(t);
      return;
    }
    boolean isLost = exit == Exit.LOST && t.lost < MAX_LOST_LEASES && has(Rule.LOST_CLAIM_IS_FREE);
    boolean isReleased = exit.isRelease && has(Rule.RELEASE_IS_FREE);
    t.attempt -= isLost || isReleased ? 1 : 0;
    t.lost += isLost ? 1 : 0;
    t.decodeFailures = exit == Exit.UNAVAILABLE ? t.decodeFailures + 1 : 0;
    t.ambiguous = permit == Permit.UNRESOLVED || (t.ambiguous && has(Rule.AMBIGUITY_PERSISTS));
    if (exit == Exit.REJECTED && contract.safety() == Safety.PROVIDER_KEYED) {
      settleAllAsNoEffect(t);
    }
    if (exit == Exit.PENDING) {
      writeDispatch(t, SUSPENDED, Reason.AWAITING_OUTCOME);
    } else {
      applyTransition(t, exit != Exit.NO_EFFECT && exit != Exit.REJECTED);
    }
    t.keyRejected = exit == Exit.REJECTED && contract.safety() == Safety.PROVIDER_KEYED;
  }

  /** Returns whether stored evidence refuses a handoff (DUR140). */
  boolean refusesHandoff(Tables t) {
    return (t.confirmed && has(Rule.SUCCESS_REFUSES_HANDOFF))
        || (t.latePending && !contract.repeats() && has(Rule.PENDING_REFUSES_HANDOFF));
  }

  /** Records a success from a webhook, which names no claim. */
  void complete(Tables t) {
    recordEvidence(t, 0, Exit.SUCCEEDED);
  }

  /** Records the outcome of a stale claim. Its generation is 0 if its permit was lost. */
  void reportLate(Tables t, int generation, Exit exit) {
    if (exit == Exit.SUCCEEDED) {
      recordSuccess(t, Rule.LATE_DUPLICATE_IS_CONFLICT);
    }
    if (exit.isEvidence()) {
      recordEvidence(t, generation, exit);
    } else if (exit.permit == Permit.NO_EFFECT) {
      if (t.permits[generation] == Permit.UNRESOLVED) {
        t.permits[generation] = Permit.NO_EFFECT;
      }
      t.ambiguous &= has(Rule.LATE_OUTCOME_KEEPS_AMBIGUITY);
    }
  }

  private void recordSuccess(Tables t, Rule duplicateIsConflict) {
    t.conflict |= t.attemptSucceeded && has(duplicateIsConflict);
    t.attemptSucceeded = !contract.repeats();
  }

  private void recordEvidence(Tables t, int generation, Exit exit) {
    boolean wasRuledOut = t.isFailedOrCanceled() || t.permits[generation] == Permit.NO_EFFECT;
    boolean isHarmless =
        (contract.safety() == Safety.IDEMPOTENT && (t.hasSucceeded() || t.confirmed))
            || (exit == Exit.PENDING && t.keyRejected);
    t.conflict |= wasRuledOut && !isHarmless && has(Rule.UNEXPECTED_EFFECT_IS_CONFLICT);
    if (t.hasSucceeded()) {
      return;
    }
    t.confirmed |= exit == Exit.SUCCEEDED;
    t.latePending |= exit == Exit.PENDING;
    if (t.isFinished()) {
      return;
    }
    t.ambiguous = true;
    t.revision++;
    if (t.permits[generation] == Permit.NO_EFFECT) {
      t.permits[generation] = Permit.UNRESOLVED;
    }
    if (t.dispatch != LEASED && t.confirmed) {
      resolveApplied(t);
    } else if (t.dispatch != LEASED) {
      moveToActiveEpoch(t, true);
      t.decodeFailures = 0;
      writeDispatch(t, SUSPENDED, Reason.AWAITING_OUTCOME);
    }
  }

  private static void settleAllAsNoEffect(Tables t) {
    for (int g = 1; g <= t.generation; g++) {
      if (t.permits[g] == Permit.UNRESOLVED) {
        t.permits[g] = Permit.NO_EFFECT;
      }
    }
    t.ambiguous = false;
    t.latePending = false;
    t.markedByFailover = false;
  }

  /** Returns the permit state of a claim that ends without an outcome. */
  private Permit lostPermit(Tables t) {
    boolean isRecorded = t.hasHandoff() && has(Rule.RECORDED_HANDOFF_IS_AMBIGUOUS);
    boolean needsNoHandoff =
        contract.safety() == Safety.IDEMPOTENT && has(Rule.IDEMPOTENT_NEEDS_NO_HANDOFF);
    boolean mayBeLost = isAmbiguous(t) && has(Rule.RECORD_CAN_BE_LOST);
    return isRecorded || needsNoHandoff || mayBeLost || !has(Rule.MISSING_RECORD_IS_NO_EFFECT)
        ? Permit.UNRESOLVED
        : Permit.NO_EFFECT;
  }

  /** Returns whether the job needs recovery by a worker. */
  boolean isOverdue(Tables t) {
    return !t.isOfOlderEpoch()
        && ((t.dispatch == LEASED && t.leaseExpired)
            || (t.dispatch == READY && (t.deadlinePassed || missesWindow(t))));
  }

  void settleOverdue(Tables t) {
    if (t.dispatch == LEASED) {
      end(t, Exit.LOST);
    } else {
      t.decodeFailures = 0;
      applyTransition(t, true);
    }
  }

  /** Marks a job that could have run. */
  void recoverFromFailover(Tables t) {
    if (t.isFinished()) {
      t.markedByFailover = true;
    } else if (!t.isScheduled() && !t.scopeDisabled && has(Rule.FAILOVER_MARKS_DUE_JOBS)) {
      markAmbiguous(t);
    }
  }

  /** Marks a job that is enqueued during the replay period. */
  void markRepeatedEnqueue(Tables t) {
    t.windowIsTooLong = !has(Rule.REPEATED_ENQUEUE_INHERITS_WINDOW);
    if (has(Rule.REPEATED_ENQUEUE_IS_AMBIGUOUS)) {
      markAmbiguous(t);
    }
  }

  private void markAmbiguous(Tables t) {
    t.markedByFailover = !t.ambiguous && !(t.isOfOlderEpoch() && has(Rule.NO_LOSS_KEEPS_RESTORED));
    t.ambiguous = true;
    t.revision++;
    if (t.dispatch == READY && !contract.repeats()) {
      writeDispatch(t, SUSPENDED, contract.safety().suspends);
    }
  }

  /** Returns whether a failover is the only cause of the job's ambiguity. */
  boolean isClearedByNoDataLoss(Tables t) {
    boolean isUnresolved = Arrays.asList(t.permits).contains(Permit.UNRESOLVED);
    return t.markedByFailover
        && t.ambiguous
        && !(isUnresolved && has(Rule.NO_LOSS_KEEPS_UNRESOLVED))
        && !((t.confirmed || t.latePending) && has(Rule.NO_LOSS_KEEPS_EVIDENCE));
  }

  void confirmNoDataLoss(Tables t) {
    t.ambiguous = false;
    t.markedByFailover = false;
    t.windowPassed = false;
    t.revision++;
    if (t.dispatch == SUSPENDED && t.reason != Reason.CONTRACT_UNAVAILABLE) {
      decide(t, true);
    }
  }

  boolean mayReschedule(Tables t) {
    return t.dispatch == READY && !t.isOfOlderEpoch() && !t.deadlinePassed;
  }

  /** Sets a start time in the future. */
  void reschedule(Tables t) {
    t.hasStartTime = true;
    t.beforeStartTime = true;
    decide(t, true);
  }

  boolean mayCancel(Tables t) {
    return t.dispatch != ABSENT;
  }

  void cancel(Tables t) {
    t.cancelRequested = true;
    moveToActiveEpoch(t, true);
    if (t.dispatch == LEASED || t.reason == Reason.AWAITING_OUTCOME) {
      t.revision++;
    } else {
      decide(t, false);
    }
  }

  void disableScope(Tables t) {
    t.scopeDisabled = true;
    if (t.confirmed) {
      return;
    }
    if (t.dispatch == LEASED) {
      t.permits[t.generation] = lostPermit(t);
      t.ambiguous = t.permits[t.generation] == Permit.UNRESOLVED;
    }
    if ((t.dispatch == READY || t.dispatch == LEASED) && has(Rule.DISABLING_SUSPENDS)) {
      writeDispatch(t, SUSPENDED, Reason.SCOPE_DISABLED);
    }
  }

  boolean mayRelease(Tables t) {
    return !t.scopeDisabled
        && t.dispatch != ABSENT
        && (t.isOfOlderEpoch() || t.reason == Reason.CONTRACT_UNAVAILABLE);
  }

  /**
   * Releases a job with an unavailable contract or an older epoch. An existing lease stays until it
   * expires, because its worker may still send.
   *
   * @param isRestored whether the store was restored and may have lost an effect
   */
  void release(Tables t, boolean isRestored) {
    moveToActiveEpoch(t, isRestored);
    if (t.dispatch == READY || t.reason == Reason.CONTRACT_UNAVAILABLE) {
      decide(t, true);
    } else {
      t.revision++;
    }
  }

  /** Returns whether the job can be resolved. */
  boolean mayResolve(Tables t) {
    return isAmbiguous(t) && (t.dispatch == SUSPENDED || t.dispatch == READY);
  }

  /** Records the effect on the last unresolved permit, or on a new one. */
  void resolveApplied(Tables t) {
    int g = t.generation;
    while (g > 0 && t.permits[g] != Permit.UNRESOLVED) {
      g--;
    }
    t.permits[g > 0 ? g : t.generation + 1] = Permit.APPLIED;
    removeDispatch(t);
  }

  /** Records that the effect did not happen and can no longer happen. */
  void resolveNotApplied(Tables t) {
    t.windowPassed = false;
    settleAllAsNoEffect(t);
    t.dispatchEpoch = t.epoch;
    if (contract.safety() == Safety.MANUAL_RESOLUTION && !t.scopeDisabled && !t.cancelRequested) {
      t.decodeFailures = 0;
      writeDispatch(t, SUSPENDED, Reason.MANUAL_RESOLUTION);
    } else {
      decide(t, true);
    }
  }

  boolean mayRetry(Tables t) {
    boolean isOpen =
        t.dispatch == READY || (t.dispatch == SUSPENDED && t.reason != Reason.AWAITING_OUTCOME);
    boolean isRepeatable = contract.repeats() || !has(Rule.RETRY_ONLY_IF_SAFE);
    return !t.scopeDisabled
        && !t.deadlinePassed
        && !missesWindow(t)
        && !(t.confirmed && has(Rule.SUCCESS_REFUSES_RETRY))
        && (t.isFailedOrCanceled()
            || (isOpen && !t.cancelRequested && (isRepeatable || !isAmbiguous(t))));
  }

  /** Grants one additional attempt. */
  void retry(Tables t) {
    t.hasStartTime &= t.dispatch != READY || t.isOfOlderEpoch();
    if (t.isFailedOrCanceled()) {
      t.ambiguous =
          (t.markedByFailover && has(Rule.FAILOVER_MARKS_RETRIED_JOBS))
              || (t.latePending && has(Rule.RETRY_AFTER_PENDING_IS_AMBIGUOUS));
      t.work = Work.ENQUEUED;
      t.attempt = t.lastAttempt;
      t.keyRejected = false;
      t.generation = has(Rule.RETRY_KEEPS_GENERATION) ? t.lastPermit() + 1 : 0;
    }
    moveToActiveEpoch(t, true);
    t.attempt = Math.min(t.attempt, contract.attempts() - 1);
    if (has(Rule.RETRY_ONLY_IF_SAFE)) {
      decide(t, true);
    } else {
      writeDispatch(t, READY, Reason.NONE);
    }
  }

  /** Moves the job to the active epoch. */
  private void moveToActiveEpoch(Tables t, boolean isRestored) {
    t.ambiguous |= isRestored && t.isOfOlderEpoch() && has(Rule.RESTORED_IS_AMBIGUOUS);
    t.dispatchEpoch = t.epoch;
  }

  /** Returns whether the job may have had an effect with an ambiguous outcome. */
  private boolean isAmbiguous(Tables t) {
    return t.ambiguous || (t.isOfOlderEpoch() && has(Rule.RESTORED_IS_AMBIGUOUS));
  }

  private void decide(Tables t, boolean wantsRetry) {
    t.decodeFailures = 0;
    applyTransition(t, wantsRetry);
  }

  /** Applies the first matching transition of protocol section 5. */
  private void applyTransition(Tables t, boolean wantsRetry) {
    boolean canRetry = t.attempt < contract.attempts() && !t.deadlinePassed && !t.cancelRequested;
    boolean isSafe = !t.ambiguous || contract.repeats() || !has(Rule.AMBIGUOUS_IS_SUSPENDED);
    if (t.scopeDisabled && !t.cancelRequested) {
      writeDispatch(t, SUSPENDED, Reason.SCOPE_DISABLED);
    } else if (t.decodeFailures >= MAX_DECODE_FAILURES && !t.cancelRequested) {
      writeDispatch(t, SUSPENDED, Reason.CONTRACT_UNAVAILABLE);
    } else if (missesWindow(t)) {
      writeDispatch(t, SUSPENDED, Reason.RECONCILIATION_REQUIRED);
    } else if (wantsRetry && canRetry && isSafe) {
      writeDispatch(t, READY, Reason.NONE);
    } else if (t.ambiguous) {
      writeDispatch(t, SUSPENDED, contract.safety().suspends);
    } else {
      t.work = t.cancelRequested ? Work.CANCELED : Work.FAILED;
      removeDispatch(t);
    }
  }

  private void writeDispatch(Tables t, Dispatch state, Reason reason) {
    t.hasStartTime &= state != SUSPENDED || has(Rule.SUSPENSION_KEEPS_START_TIME);
    t.dispatch = state;
    t.reason = reason;
    t.leaseExpired = false;
    t.revision++;
  }

  private void removeDispatch(Tables t) {
    writeDispatch(t, ABSENT, Reason.NONE);
    t.generation = 0;
    t.attempt = 0;
    t.lost = 0;
    t.decodeFailures = 0;
    t.cancelRequested = false;
    t.confirmed = false;
    t.latePending = false;
    t.markedByFailover = false;
    t.hasStartTime &= has(Rule.CANCELLATION_KEEPS_START_TIME);
    t.ambiguous = false;
  }

  private boolean missesWindow(Tables t) {
    return t.ambiguous && t.windowPassed && !t.windowIsTooLong && has(Rule.REPEAT_WITHIN_WINDOW);
  }

  private boolean has(Rule rule) {
    return rules.contains(rule);
  }
}
