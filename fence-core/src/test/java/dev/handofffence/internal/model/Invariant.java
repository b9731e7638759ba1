package dev.handofffence.internal.model;

import dev.handofffence.internal.model.Tables.Dispatch;
import dev.handofffence.internal.model.Tables.Work;
import org.jspecify.annotations.Nullable;

/**
 * The properties that must hold in every execution of the protocol model. Each constant is named
 * after the property, and its description is the message for a violation.
 */
enum Invariant {
  PERMIT_BEFORE_EFFECT("an effect without a durable permit"),
  NO_SECOND_EFFECT("a second effect of a job that must not be repeated"),
  NO_THIRD_EFFECT("a third effect although only the reconciler was wrong"),
  NO_EFFECT_IS_ACCURATE("an effect although its attempt or job shows that there is none"),
  HANDOFF_IS_CURRENT("a handoff committed although its claim was stale"),
  EFFECT_HAS_COMMITTED_HANDOFF("an effect without a committed handoff"),
  FAILED_OR_CANCELED_HAS_NO_EFFECT("a failed or canceled job has an effect"),
  SUCCEEDED_WITH_EFFECT("a succeeded job has no effect"),
  REVERSED_IS_NOT_APPLIED("a job shows an effect that the provider has taken back"),
  REVERSED_IS_NOT_REPEATED("an effect after a reversal, although no operator retried the job"),
  DECLINED_IS_NOT_RELEASED("a release lets a job send again that the provider has declined"),
  EVIDENCE_IS_KEPT("a reported success or pending outcome was discarded"),
  NO_HANDOFF_AFTER_EVIDENCE("a handoff committed although evidence of an effect had been recorded"),
  CONTRADICTION_IS_REPORTED("contradictory evidence without a conflict"),
  CONFLICT_IS_REAL("a conflict was recorded although no operator or reconciler made a mistake"),
  AMBIGUITY_HAS_A_CAUSE("the job became ambiguous although the provider cannot have been called"),
  CLAIMED_ONLY_WHEN_DUE("a permit before the start time or after the deadline"),
  CANCELED_IS_NOT_CLAIMED("a job was claimed after its cancellation was acknowledged"),
  DISABLED_DOES_NOT_RUN("a job that can run in a disabled scope"),
  STALE_CLAIM_CHANGES_NOTHING("a worker with a stale claim changed the job"),
  OLD_EPOCH_WRITES_NOTHING("a runtime of an old epoch changed the job"),
  GENERATION_IS_USED_ONCE("two claims were given the same lease generation"),
  ATTEMPTED_BEFORE_FAILING("attempts exhausted although none started"),
  ACKNOWLEDGED_IS_DURABLE("an acknowledged result was lost"),
  STATE_IS_ACCURATE("a reader sees a success that did not happen"),
  NO_DEADLOCK("two transactions can wait for each other"),
  JOB_CAN_FINISH("the job can never finish");

  final String description;

  Invariant(String description) {
    this.description = description;
  }

  /** Returns the invariant that the state violates, or null. */
  static @Nullable Invariant violatedIn(State state, Transitions transitions) {
    Tables tables = state.tables;
    // A data loss can undo an operator's retry that had an effect. The job then appears failed or
    // canceled, which is acceptable only if its rows show that data may have been lost.
    boolean lostRetry = state.isRestored && state.wasRetried;
    boolean showsNoEffect = !transitions.isAmbiguous(tables) && !transitions.isApplied(tables);
    boolean showsDataLoss = lostRetry && !showsNoEffect;
    if (tables.isFailedOrCanceled() && state.effects > 0 && !showsDataLoss && !state.hasMistake) {
      return FAILED_OR_CANCELED_HAS_NO_EFFECT;
    }
    if (showsNoEffect
        && tables.dispatch != Dispatch.LEASED
        && state.effects > 0
        && !state.hasMistake) {
      return NO_EFFECT_IS_ACCURATE;
    }
    if (tables.isFailedOrCanceled()
        && state.reportedSuccesses > 0
        && !tables.conflict
        && !tables.resolvedAsApplied) {
      return CONTRADICTION_IS_REPORTED;
    }
    if (tables.conflict && !state.hasMistake && !lostRetry) {
      return CONFLICT_IS_REAL;
    }
    boolean showsSuccess =
        transitions.isApplied(tables)
            && (tables.isFinished() || tables.dispatch == Dispatch.LEASED);
    if ((state.hasEvidence && showsNoEffect) || (state.reportedSuccesses > 0 && !showsSuccess)) {
      return EVIDENCE_IS_KEPT;
    }

    if (tables.work == Work.FAILED && !state.hasStarted && !tables.deadlinePassed) {
      return ATTEMPTED_BEFORE_FAILING;
    }
    boolean isReversed = tables.reversedGeneration > 0;
    if (isReversed && state.effects == 0 && transitions.isApplied(tables)) {
      return REVERSED_IS_NOT_APPLIED;
    }
    if (isReversed && state.effects > 0 && !state.wasRetried) {
      return REVERSED_IS_NOT_REPEATED;
    }
    if (tables.hasSucceeded() && state.effects == 0 && !isReversed) {
      return SUCCEEDED_WITH_EFFECT;
    }
    if (tables.scopeDisabled
        && (tables.dispatch == Dispatch.READY || tables.dispatch == Dispatch.LEASED)
        && !transitions.isApplied(tables)) {
      return DISABLED_DOES_NOT_RUN;
    }
    boolean acknowledgmentsHold =
        (!state.ackedEnqueue || tables.work != Work.ABSENT)
            && (!state.ackedOutcome || tables.isFinished())
            && (!state.ackedDisable || tables.scopeDisabled)
            && (!state.ackedRotation || tables.epoch > 0);
    return acknowledgmentsHold ? null : ACKNOWLEDGED_IS_DURABLE;
  }
}
