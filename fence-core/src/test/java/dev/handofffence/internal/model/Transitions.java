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

  void accept(Tables t) {
    t.work = Work.ENQUEUED;
    t.dispatch = READY;
    t.dispatchEpoch = t.epoch;
    t.revision = 1;
  }

  /** Returns whether a worker that has read the given active epoch can claim the job. */
  boolean mayClaim(Tables t, int epoch) {
    return t.dispatch == READY
        && t.dispatchEpoch == epoch
        && !missesWindow(t)
        && !(t.deadlinePassed && has(Rule.CLAIM_BEFORE_DEADLINE));
  }

  void claim(Tables t) {
    t.dispatch = LEASED;
    t.leaseEnded = false;
    t.attempt++;
    t.lastAttempt = Math.max(t.attempt, t.lastAttempt);
    t.generation++;
    t.revision++;
    t.permits[t.generation] = Permit.ADMITTED;
  }

  /** Ends the claim that the dispatch row names. */
  void end(Tables t, Exit exit) {

    Permit permit = exit.permit;
    if (exit == Exit.LOST) {
      permit = lostPermit(t);
    }
    t.permits[t.generation] = permit;
    if (permit == Permit.APPLIED) {
      removeDispatch(t);
      return;
    } else if (t.confirmed) {
      proveApplied(t);
      return;
    }
    boolean isLost = exit == Exit.LOST && t.lost < MAX_LOST_LEASES && has(Rule.LOST_CLAIM_IS_FREE);
    boolean isBack = exit.isRelease && has(Rule.RELEASE_IS_FREE);
    t.attempt -= isLost || isBack ? 1 : 0;
    t.lost += isLost ? 1 : 0;
    t.declined = exit == Exit.UNAVAILABLE ? t.declined + 1 : 0;
    t.ambiguous = permit == Permit.UNRESOLVED || (t.ambiguous && has(Rule.AMBIGUITY_PERSISTS));
    if (exit == Exit.REJECTED && contract.safety() == Safety.PROVIDER_KEYED) {
      refuteAll(t);
    }
    if (exit == Exit.PENDING) {
      writeDispatch(t, SUSPENDED, Reason.AWAITING_OUTCOME);
    } else {
      follow(t, exit != Exit.NO_EFFECT && exit != Exit.REJECTED);
    }
  }

  /** Records a success from a webhook or a stale claim. */
  void confirm(Tables t) {
    if (t.dispatch == LEASED) {
      t.confirmed = true;
      t.ambiguous = true;
      t.revision++;
    } else if (t.dispatch != ABSENT) {
      proveApplied(t);
    }
  }

  private static void refuteAll(Tables t) {
    for (int g = 1; g <= t.generation; g++) {
      if (t.permits[g] == Permit.UNRESOLVED) {
        t.permits[g] = Permit.NO_EFFECT;
      }
    }
    t.ambiguous = false;
  }

  /** Returns the permit state of a claim that ends without an outcome. */
  private Permit lostPermit(Tables t) {
    boolean isRecorded = t.hasHandoff() && has(Rule.RECORDED_HANDOFF_IS_AMBIGUOUS);
    boolean needsNoHandoff =
        contract.safety() == Safety.IDEMPOTENT && has(Rule.IDEMPOTENT_NEEDS_NO_HANDOFF);
    return isRecorded || needsNoHandoff || isAmbiguous(t) ? Permit.UNRESOLVED : Permit.NO_EFFECT;
  }

  /** Returns whether the job needs recovery by a worker. */
  boolean isOverdue(Tables t) {
    return !t.isOfOlderEpoch()
        && ((t.dispatch == LEASED && t.leaseEnded)
            || (t.dispatch == READY && (t.deadlinePassed || missesWindow(t))));
  }

  void settleOverdue(Tables t) {
    if (t.dispatch == LEASED) {
      end(t, Exit.LOST);
    } else {
      t.declined = 0;
      follow(t, true);
    }
  }

  /** Records an outcome without effect that arrives after another worker has taken over. */
  void reportLate(Tables t, int generation) {
    if (t.permits[generation] == Permit.UNRESOLVED) {
      t.permits[generation] = Permit.NO_EFFECT;
    }
    t.ambiguous &= has(Rule.LATE_OUTCOME_KEEPS_AMBIGUITY);
  }

  void recoverFromFailover(Tables t) {
    t.ambiguous |= has(Rule.FAILOVER_MARKS_DUE_JOBS);
    if (t.ambiguous && t.dispatch == READY && !contract.repeats()) {
      writeDispatch(t, SUSPENDED, contract.safety().suspends);
    }
    t.revision += 1000;
  }

  boolean mayCancel(Tables t) {
    return t.dispatch != ABSENT;
  }

  void cancel(Tables t) {
    t.cancelRequested = true;
    takeOver(t, true);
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
    takeOver(t, isRestored);
    if (t.dispatch == READY || t.reason == Reason.CONTRACT_UNAVAILABLE) {
      decide(t, true);
    } else {
      t.revision++;
    }
  }

  /** Returns whether the job can be resolved. */
  boolean mayProve(Tables t) {
    return isAmbiguous(t) && (t.dispatch == SUSPENDED || t.dispatch == READY);
  }

  /** Records the effect on the last unresolved permit, or on a new one. */
  void proveApplied(Tables t) {
    int g = t.generation;
    while (g > 0 && t.permits[g] != Permit.UNRESOLVED) {
      g--;
    }
    t.permits[g > 0 ? g : t.generation + 1] = Permit.APPLIED;
    removeDispatch(t);
  }

  /** No effect happened, and none can happen any more. */
  void proveNotApplied(Tables t) {
    t.windowPassed = false;
    refuteAll(t);
    t.dispatchEpoch = t.epoch;
    if (contract.safety() == Safety.MANUAL_RESOLUTION && !t.scopeDisabled && !t.cancelRequested) {
      t.declined = 0;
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
        && (hasEndedWithoutEffect(t)
            || (isOpen && !t.cancelRequested && (isRepeatable || !isAmbiguous(t))));
  }

  /** Grants one additional attempt immediately. */
  void retry(Tables t) {
    if (hasEndedWithoutEffect(t)) {
      t.work = Work.ENQUEUED;
      t.attempt = t.lastAttempt;
      t.generation = has(Rule.RETRY_KEEPS_GENERATION) ? t.lastPermit() + 1 : 0;
    }
    takeOver(t, true);
    t.attempt = Math.min(t.attempt, contract.attempts() - 1);
    if (has(Rule.RETRY_ONLY_IF_SAFE)) {
      decide(t, true);
    } else {
      writeDispatch(t, READY, Reason.NONE);
    }
  }

  private static boolean hasEndedWithoutEffect(Tables t) {
    return t.work == Work.FAILED || t.work == Work.CANCELED;
  }

  /** Moves the job to the active epoch. */
  private void takeOver(Tables t, boolean isRestored) {
    t.ambiguous |= isRestored && t.isOfOlderEpoch() && has(Rule.RESTORED_IS_AMBIGUOUS);
    t.dispatchEpoch = t.epoch;
  }

  /** Returns whether the job may have had an effect with an ambiguous outcome. */
  private boolean isAmbiguous(Tables t) {
    return t.ambiguous || (t.isOfOlderEpoch() && has(Rule.RESTORED_IS_AMBIGUOUS));
  }

  private void decide(Tables t, boolean wantsMore) {
    t.declined = 0;
    follow(t, wantsMore);
  }

  /** Applies the first matching transition of protocol section 5. */
  private void follow(Tables t, boolean wantsMore) {
    boolean hasMore = t.attempt < contract.attempts() && !t.deadlinePassed && !t.cancelRequested;
    boolean isSafe = !t.ambiguous || contract.repeats() || !has(Rule.UNKNOWN_IS_SUSPENDED);
    if (t.scopeDisabled && !t.cancelRequested) {
      writeDispatch(t, SUSPENDED, Reason.SCOPE_DISABLED);
    } else if (t.declined >= MAX_DECODE_FAILURES && !t.cancelRequested) {
      writeDispatch(t, SUSPENDED, Reason.CONTRACT_UNAVAILABLE);
    } else if (missesWindow(t)) {
      writeDispatch(t, SUSPENDED, Reason.RECONCILIATION_REQUIRED);
    } else if (wantsMore && hasMore && isSafe) {
      writeDispatch(t, READY, Reason.NONE);
    } else if (t.ambiguous) {
      writeDispatch(t, SUSPENDED, contract.safety().suspends);
    } else {
      t.work = t.cancelRequested ? Work.CANCELED : Work.FAILED;
      removeDispatch(t);
    }
  }

  private static void writeDispatch(Tables t, Dispatch state, Reason reason) {
    t.dispatch = state;
    t.reason = reason;
    t.leaseEnded = false;
    t.revision++;
  }

  private static void removeDispatch(Tables t) {
    writeDispatch(t, ABSENT, Reason.NONE);
    t.generation = 0;
    t.attempt = 0;
    t.lost = 0;
    t.declined = 0;
    t.cancelRequested = false;
    t.confirmed = false;
    t.ambiguous = false;
  }

  private boolean missesWindow(Tables t) {
    return t.ambiguous && t.windowPassed && has(Rule.REPEAT_WITHIN_WINDOW);
  }

  private boolean has(Rule rule) {
    return rules.contains(rule);
  }
}
