package dev.handofffence.model;

import dev.handofffence.model.Tables.Dispatch;
import dev.handofffence.model.Tables.Permit;
import dev.handofffence.model.Tables.Work;
import org.jspecify.annotations.Nullable;

/** What must hold in every history; the text says how it was broken. */
enum Invariant {
  PERMIT_BEFORE_EFFECT("an effect without a permit that survives a crash"),
  NO_SECOND_EFFECT("a second effect of a Work that must not be repeated"),
  NO_EFFECT_IS_TRUE("an effect under a permit that says there is none"),
  HANDOFF_IS_CURRENT("a handoff committed whose claim was no longer current"),
  COMMITTED_IS_TRUE("an effect whose handoff is not in the ledger"),
  ENDED_WITHOUT_EFFECT("failed or canceled, and there is an effect"),
  SUCCEEDED_WITH_EFFECT("succeeded, and there is not one effect with one applied permit"),
  SUCCEEDED_IN_TIME("an ordinary success after the deadline"),
  TAKEN_IN_TIME("a permit after the deadline"),
  CANCELED_IS_NOT_TAKEN("a permit of a Work whose cancellation had been confirmed"),
  DISABLED_DOES_NOT_RUN("a Work that can run in a disabled scope"),
  LATE_CHANGES_NOTHING("a claim that had been taken over or settled changed the Work"),
  OLD_EPOCH_WRITES_NOTHING("a runtime of an old epoch changed the Work"),
  GENERATION_IS_USED_ONCE("two claims were given the same lease generation"),
  TRIED_BEFORE_GIVEN_UP("given up for want of attempts, and none had begun"),
  TOLD_STAYS_TRUE("what a caller was told is no longer so"),
  STATE_IS_TRUE("a reader is told of a success that never was"),
  NO_DEADLOCK("two transactions can wait for each other"),
  END_STAYS_POSSIBLE("nothing that can still happen brings the Work to an end");

  final String broken;

  Invariant(String broken) {
    this.broken = broken;
  }

  /** Returns the promise that a state breaks by itself, if any. */
  static @Nullable Invariant brokenIn(State s) {
    Tables now = s.now;
    boolean endedWithoutEffect = now.work == Work.FAILED || now.work == Work.CANCELED;
    boolean isForgotten = s.isRestored && now.isOfOlderEpoch(); // it ran again behind the backup
    if (endedWithoutEffect && s.effects > 0 && !isForgotten) {
      return ENDED_WITHOUT_EFFECT;
    }
    if (now.work == Work.FAILED && !s.hasBegun && !now.deadlinePassed) {
      return TRIED_BEFORE_GIVEN_UP;
    }
    if (now.hasSucceeded() && (s.effects == 0 || applied(now) != 1)) {
      return SUCCEEDED_WITH_EFFECT;
    }
    if (now.scopeDisabled && (now.dispatch == Dispatch.READY || now.dispatch == Dispatch.LEASED)) {
      return DISABLED_DOES_NOT_RUN;
    }
    boolean toldStays =
        (!s.toldAccepted || now.work != Work.ABSENT)
            && (!s.toldEnded || now.hasEnded())
            && (!s.toldDisabled || now.scopeDisabled)
            && (!s.toldRotated || now.epoch > 0);
    return toldStays ? null : TOLD_STAYS_TRUE;
  }

  private static int applied(Tables t) {
    int applied = 0;
    for (Permit permit : t.permits) {
      applied += permit == Permit.APPLIED ? 1 : 0;
    }
    return applied;
  }
}
