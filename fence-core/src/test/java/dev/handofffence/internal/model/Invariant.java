package dev.handofffence.internal.model;

import dev.handofffence.internal.model.Tables.Dispatch;
import dev.handofffence.internal.model.Tables.Permit;
import dev.handofffence.internal.model.Tables.Work;
import org.jspecify.annotations.Nullable;

/** Properties that must hold in every history. Each text describes a violation. */
enum Invariant {
  PERMIT_BEFORE_EFFECT("an effect without a permit that survives a crash"),
  NO_SECOND_EFFECT("a second effect of a job that must not be repeated"),
  NO_EFFECT_IS_TRUE("an effect under a permit that says there is none"),
  HANDOFF_IS_CURRENT("a handoff committed whose claim was no longer current"),
  COMMITTED_IS_TRUE("an effect whose handoff is not in the ledger"),
  ENDED_WITHOUT_EFFECT("failed or canceled, and there is an effect"),
  SUCCEEDED_WITH_EFFECT("succeeded, and there is not one effect with one applied permit"),
  EVIDENCE_IS_KEPT("a reported success or pending outcome was discarded"),
  NO_HANDOFF_AFTER_EVIDENCE("a handoff although the store was told of an effect"),
  CONTRADICTION_IS_REPORTED("contradictory evidence without a conflict"),
  CONFLICT_IS_REAL("a conflict although nobody made a mistake"),
  AMBIGUITY_HAS_A_CAUSE("a claim that cannot have sent made the job ambiguous"),
  CLAIMED_ONLY_WHEN_DUE("a permit before the start time or after the deadline"),
  CANCELED_IS_NOT_CLAIMED("a permit of a job whose cancellation had been confirmed"),
  DISABLED_DOES_NOT_RUN("a job that can run in a disabled scope"),
  LATE_CHANGES_NOTHING("a claim that had been taken over or settled changed the job"),
  OLD_EPOCH_WRITES_NOTHING("a runtime of an old epoch changed the job"),
  GENERATION_IS_USED_ONCE("two claims were given the same lease generation"),
  TRIED_BEFORE_GIVEN_UP("attempts exhausted although none started"),
  ACKNOWLEDGED_IS_DURABLE("an acknowledged result was lost"),
  STATE_IS_TRUE("a reader sees a success that did not happen"),
  NO_DEADLOCK("two transactions can wait for each other"),
  END_STAYS_POSSIBLE("the job can never finish");

  final String broken;

  Invariant(String broken) {
    this.broken = broken;
  }

  /** Returns the invariant that the state violates, or null. */
  static @Nullable Invariant brokenIn(State s) {
    Tables now = s.now;
    boolean lostRetry = s.isRestored && s.wasRunAgain;
    boolean isReportedUnknown = lostRetry && (now.isOfOlderEpoch() || now.markedByFailover);
    if (now.isFailedOrCanceled() && s.effects > 0 && !isReportedUnknown && !s.hasMistake) {
      return ENDED_WITHOUT_EFFECT;
    }
    if (now.isFailedOrCanceled() && s.hasEvidence && !now.conflict) {
      return CONTRADICTION_IS_REPORTED;
    }
    if (now.conflict && !s.hasMistake && !lostRetry) {
      return CONFLICT_IS_REAL;
    }
    if (!keepsEvidence(s)) {
      return EVIDENCE_IS_KEPT;
    }

    if (now.work == Work.FAILED && !s.hasBegun && !now.deadlinePassed) {
      return TRIED_BEFORE_GIVEN_UP;
    }
    if (now.hasSucceeded() && (s.effects == 0 || applied(now) != 1)) {
      return SUCCEEDED_WITH_EFFECT;
    }
    if (now.scopeDisabled
        && (now.dispatch == Dispatch.READY || now.dispatch == Dispatch.LEASED)
        && !now.confirmed) {
      return DISABLED_DOES_NOT_RUN;
    }
    boolean acknowledgmentsHold =
        (!s.ackedEnqueue || now.work != Work.ABSENT)
            && (!s.ackedOutcome || now.hasEnded())
            && (!s.ackedDisable || now.scopeDisabled)
            && (!s.ackedRotation || now.epoch > 0);
    return acknowledgmentsHold ? null : ACKNOWLEDGED_IS_DURABLE;
  }

  private static boolean keepsEvidence(State s) {
    return !s.hasEvidence
        || s.now.hasEnded()
        || (s.reportedSuccesses == 0
            ? s.now.ambiguous
            : s.now.confirmed && s.now.dispatch == Dispatch.LEASED);
  }

  private static int applied(Tables t) {
    int applied = 0;
    for (Permit permit : t.permits) {
      applied += permit == Permit.APPLIED ? 1 : 0;
    }
    return applied;
  }
}
