package dev.handofffence.internal.model;

import dev.handofffence.internal.model.Tables.Dispatch;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** One step in a job's lifecycle, applied to the model without concurrency. */
enum Action {
  CLAIM,
  /** The holder of the last claim hands off. */
  HAND_OFF,
  SUCCEED(Exit.SUCCEEDED),
  FAIL_AND_RETRY(Exit.RETRY),
  FAIL(Exit.NO_EFFECT),
  RELEASE_CLAIM(Exit.CLAIM_RELEASED),
  POSTPONE(Exit.POSTPONED),
  FAIL_TO_DECODE(Exit.UNAVAILABLE),
  REPORT_AMBIGUOUS(Exit.UNKNOWN),
  REJECT(Exit.REJECTED),
  REPORT_PENDING(Exit.PENDING),
  /** A webhook reports a success. */
  COMPLETE,
  /** The holder of the last claim, which is no longer current, reports that nothing was sent. */
  REPORT_LATE,
  /** The holder of a lost claim reports a success. */
  SUCCEED_LATE,
  /** The holder of a lost claim reports a pending outcome. */
  PENDING_LATE,
  /** A webhook reports the rejection of the applied operation. */
  REVERSE,
  RESCHEDULE,
  START_TIME_ARRIVES,
  RECOVER_OVERDUE,
  CANCEL,
  RESOLVE_APPLIED,
  RESOLVE_NOT_APPLIED,
  OPERATOR_RETRY,
  RELEASE,
  /** Releases jobs of older epochs after a rotation without a restore. */
  RELEASE_SCOPE,
  DISABLE_SCOPE,
  ROTATE_EPOCH,
  LEASE_EXPIRES,
  DEADLINE_PASSES;

  static final String PREPARED = "prepared";
  static final String REFUSED = "refused";
  static final String NOTHING = "nothing";

  /** The outcome of the current claim, or null if this action does not end it. */
  final @Nullable Exit exit;

  Action() {
    this(null);
  }

  Action(@Nullable Exit exit) {
    this.exit = exit;
  }

  /** Returns whether the action can be attempted in this state. */
  boolean isPossible(Tables t) {
    boolean isClaimed = t.dispatch == Dispatch.LEASED && !t.isOfOlderEpoch();
    return switch (this) {
      case HAND_OFF -> t.lastPermit() > 0;
      case REPORT_LATE -> t.lastPermit() > 0 && !isClaimed;
      case LEASE_EXPIRES -> t.dispatch == Dispatch.LEASED && !t.leaseExpired;
      case DEADLINE_PASSES -> !t.isFinished() && !t.deadlinePassed;
      case ROTATE_EPOCH -> !t.isOfOlderEpoch();
      case DISABLE_SCOPE -> !t.scopeDisabled;
      case COMPLETE -> !t.hasSucceeded() && !t.confirmed;
      case SUCCEED_LATE, PENDING_LATE -> t.unreported > 0;
      case REVERSE -> t.hasSucceeded() && !t.conflict;
      case START_TIME_ARRIVES -> t.isScheduled();
      default -> exit == null || isClaimed;
    };
  }

  /** Applies the action and returns its result. */
  String on(Tables t, Transitions transitions) {
    if (exit != null) {
      transitions.end(t, exit);
      return t.reason == Tables.Reason.AWAITING_OUTCOME ? "pending" : state(t);
    }
    switch (this) {
      case CLAIM -> {
        if (!transitions.mayClaim(t, t.epoch)) {
          return NOTHING;
        }
        transitions.claim(t);
        return "claim %d, attempt %d".formatted(t.generation, t.attempt);
      }
      case HAND_OFF -> {
        String result = handOff(t, transitions);
        if (result.equals(PREPARED)) {
          t.ledger |= 1 << t.generation;
        }
        return result;
      }
      case REPORT_LATE -> {
        transitions.reportLate(t, t.lastPermit(), Exit.RETRY);
        t.unreported = 0;
        return "late";
      }
      case SUCCEED_LATE, PENDING_LATE -> {
        transitions.reportLate(
            t, t.unreported, this == SUCCEED_LATE ? Exit.SUCCEEDED : Exit.PENDING);
        t.unreported = 0;
        return "late";
      }
      case COMPLETE -> {
        transitions.complete(t);
        if (t.isFailedOrCanceled()) {
          return "conflict";
        }
        return t.isFinished() ? "completed" : "recorded";
      }
      case REVERSE -> {
        t.conflict = true;
        return "conflict";
      }
      case START_TIME_ARRIVES -> t.beforeStartTime = false;
      case RECOVER_OVERDUE -> {
        if (!transitions.isOverdue(t)) {
          return NOTHING;
        }
        if (t.dispatch == Dispatch.LEASED) {
          t.unreported = t.generation;
        }
        transitions.settleOverdue(t);
        return state(t);
      }
      case RELEASE_SCOPE -> {
        if (t.isFinished() || !t.isOfOlderEpoch()) {
          return "0";
        } else if (t.scopeDisabled) {
          return REFUSED;
        }
        transitions.release(t, false);
        return "1";
      }
      case DISABLE_SCOPE -> {
        boolean isSuspended = t.dispatch == Dispatch.READY || t.dispatch == Dispatch.LEASED;
        transitions.disableScope(t);
        return isSuspended && !t.confirmed ? "1" : "0";
      }
      case ROTATE_EPOCH -> t.epoch++;
      case LEASE_EXPIRES -> t.leaseExpired = true;
      case DEADLINE_PASSES -> {
        t.deadlinePassed = true;
        t.leaseExpired = t.dispatch == Dispatch.LEASED; // a lease never outlives the deadline
      }
      default -> {
        return decide(t, transitions);
      }
    }
    return "";
  }

  /** Returns the refusal that comes first (section 6 of the protocol). */
  private static String handOff(Tables t, Transitions transitions) {
    if (t.scopeDisabled) {
      return "scope_disabled";
    } else if (t.isFinished()) {
      return "work_terminal";
    } else if (t.dispatch != Dispatch.LEASED || t.isOfOlderEpoch()) {
      return "claim_lost";
    } else if (transitions.refusesHandoff(t)) {
      return "effect_confirmed";
    } else if (t.cancelRequested) {
      return "cancellation_requested";
    } else if (t.leaseExpired) {
      return "lease_expired";
    }
    return t.deadlinePassed ? "deadline_passed" : PREPARED;
  }

  private String decide(Tables t, Transitions transitions) {
    boolean isAllowed =
        switch (this) {
          case CANCEL -> transitions.mayCancel(t);
          case RESCHEDULE -> transitions.mayReschedule(t);
          case RESOLVE_APPLIED, RESOLVE_NOT_APPLIED -> transitions.mayResolve(t);
          case OPERATOR_RETRY -> transitions.mayRetry(t);
          default -> transitions.mayRelease(t);
        };
    if (!isAllowed) {
      return REFUSED;
    }
    switch (this) {
      case CANCEL -> transitions.cancel(t);
      case RESCHEDULE -> transitions.reschedule(t);
      case RESOLVE_APPLIED -> transitions.resolveApplied(t);
      case RESOLVE_NOT_APPLIED -> transitions.resolveNotApplied(t);
      case OPERATOR_RETRY -> transitions.retry(t);
      default -> transitions.release(t, true);
    }
    return state(t);
  }

  private static String state(Tables t) {
    if (t.hasSucceeded()) {
      return "succeeded";
    }
    Enum<?> state = t.isFinished() ? t.work : t.dispatch;
    return state.name().toLowerCase(Locale.ROOT);
  }
}
