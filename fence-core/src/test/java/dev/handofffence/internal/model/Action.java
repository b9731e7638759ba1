package dev.handofffence.internal.model;

import dev.handofffence.internal.model.Tables.Dispatch;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * One step in a job's lifecycle. {@link ConformanceTest} applies each action to both the protocol
 * model and the library, and compares the results. Actions run one at a time.
 */
enum Action {
  CLAIM,
  /** The worker with the most recent claim attempts a handoff. */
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
  /** The most recent claim has become stale, and its worker reports that nothing was sent. */
  REPORT_LATE,
  /** A worker reports a success after its lost lease was recovered. */
  SUCCEED_LATE,
  /** A worker reports a pending outcome after its lost lease was recovered. */
  PENDING_LATE,
  /** A webhook reports that the provider rejected an operation that had already succeeded. */
  REVERSE,
  RESCHEDULE,
  START_TIME_ARRIVES,
  /**
   * A worker decides the next state of an overdue job: one whose lease, deadline or idempotency
   * window has expired.
   */
  RECOVER_OVERDUE,
  CANCEL,
  RESOLVE_APPLIED,
  RESOLVE_NOT_APPLIED,
  OPERATOR_RETRY,
  /** An operator releases the job after a restore or after decoding failures. */
  RELEASE,
  /** An operator releases the scope's jobs after an epoch rotation that involved no restore. */
  RELEASE_SCOPE,
  DISABLE_SCOPE,
  ROTATE_EPOCH,
  LEASE_EXPIRES,
  DEADLINE_PASSES;

  static final String PREPARED = "prepared";
  static final String REFUSED = "refused";
  static final String NOTHING = "nothing";

  /**
   * The outcome that the worker reports for the current claim, or null if this action is not such a
   * report.
   */
  final @Nullable Exit exit;

  Action() {
    this(null);
  }

  Action(@Nullable Exit exit) {
    this.exit = exit;
  }

  /** Returns whether the action can be attempted in this state. */
  boolean isPossible(Tables tables) {
    boolean isClaimed = tables.dispatch == Dispatch.LEASED && !tables.isOfOlderEpoch();
    return switch (this) {
      case HAND_OFF -> tables.lastPermit() > 0;
      case REPORT_LATE -> tables.lastPermit() > 0 && !isClaimed;
      case LEASE_EXPIRES -> tables.dispatch == Dispatch.LEASED && !tables.leaseExpired;
      case DEADLINE_PASSES -> !tables.isFinished() && !tables.deadlinePassed;
      case ROTATE_EPOCH -> !tables.isOfOlderEpoch();
      case DISABLE_SCOPE -> !tables.scopeDisabled;
      case COMPLETE -> !tables.hasSucceeded() && !tables.effectConfirmed;
      case SUCCEED_LATE, PENDING_LATE -> tables.unreportedGeneration > 0;
      case REVERSE -> tables.hasSucceeded() && !tables.conflict;
      case START_TIME_ARRIVES -> tables.isScheduled();
      default -> exit == null || isClaimed;
    };
  }

  /**
   * Applies the action to the model. Returns the text that {@link Library#perform} must also
   * return, such as the job's new state or the number of changed jobs.
   */
  String applyTo(Tables tables, Transitions transitions) {
    if (exit != null) {
      transitions.endClaim(tables, exit);
      return tables.reason == Tables.Reason.AWAITING_OUTCOME ? "pending" : state(tables);
    }
    switch (this) {
      case CLAIM -> {
        if (!transitions.mayClaim(tables, tables.epoch)) {
          return NOTHING;
        }
        transitions.claim(tables);
        return "claim %d, attempt %d".formatted(tables.generation, tables.attempt);
      }
      case HAND_OFF -> {
        String result = handOff(tables, transitions);
        if (result.equals(PREPARED)) {
          tables.ledger |= 1 << tables.generation;
        }
        return result;
      }
      case REPORT_LATE -> {
        transitions.reportLate(tables, tables.lastPermit(), Exit.RETRY);
        tables.unreportedGeneration = 0;
        return "late";
      }
      case SUCCEED_LATE, PENDING_LATE -> {
        transitions.reportLate(
            tables,
            tables.unreportedGeneration,
            this == SUCCEED_LATE ? Exit.SUCCEEDED : Exit.PENDING);
        tables.unreportedGeneration = 0;
        return "late";
      }
      case COMPLETE -> {
        transitions.complete(tables);
        if (tables.isFailedOrCanceled()) {
          return "conflict";
        }
        return tables.isFinished() ? "completed" : "recorded";
      }
      case REVERSE -> {
        tables.conflict = true;
        return "conflict";
      }
      case START_TIME_ARRIVES -> tables.beforeStartTime = false;
      case RECOVER_OVERDUE -> {
        if (!transitions.isOverdue(tables)) {
          return NOTHING;
        }
        if (tables.dispatch == Dispatch.LEASED) {
          tables.unreportedGeneration = tables.generation;
        }
        transitions.recoverOverdue(tables);
        return state(tables);
      }
      case RELEASE_SCOPE -> {
        if (tables.isFinished() || !tables.isOfOlderEpoch()) {
          return "0";
        } else if (tables.scopeDisabled) {
          return REFUSED;
        }
        transitions.release(tables, false);
        return "1";
      }
      case DISABLE_SCOPE -> {
        boolean isSuspended =
            tables.dispatch == Dispatch.READY || tables.dispatch == Dispatch.LEASED;
        transitions.disableScope(tables);
        return isSuspended && !tables.effectConfirmed ? "1" : "0";
      }
      case ROTATE_EPOCH -> tables.epoch++;
      case LEASE_EXPIRES -> tables.leaseExpired = true;
      case DEADLINE_PASSES -> {
        tables.deadlinePassed = true;
        // A lease never lasts beyond the job's deadline.
        tables.leaseExpired = tables.dispatch == Dispatch.LEASED;
      }
      default -> {
        return runCommand(tables, transitions);
      }
    }
    return "";
  }

  /**
   * Returns the result of a handoff: {@link #PREPARED}, or the reason for the refusal. The checks
   * run in the order of protocol section 6.
   */
  private static String handOff(Tables tables, Transitions transitions) {
    if (tables.scopeDisabled) {
      return "scope_disabled";
    } else if (tables.isFinished()) {
      return "work_terminal";
    } else if (tables.dispatch != Dispatch.LEASED || tables.isOfOlderEpoch()) {
      return "claim_lost";
    } else if (transitions.refusesHandoff(tables)) {
      return "effect_confirmed";
    } else if (tables.cancelRequested) {
      return "cancellation_requested";
    } else if (tables.leaseExpired) {
      return "lease_expired";
    }
    return tables.deadlinePassed ? "deadline_passed" : PREPARED;
  }

  private String runCommand(Tables tables, Transitions transitions) {
    boolean isAllowed =
        switch (this) {
          case CANCEL -> transitions.mayCancel(tables);
          case RESCHEDULE -> transitions.mayReschedule(tables);
          case RESOLVE_APPLIED, RESOLVE_NOT_APPLIED -> transitions.mayResolve(tables);
          case OPERATOR_RETRY -> transitions.mayRetry(tables);
          default -> transitions.mayRelease(tables);
        };
    if (!isAllowed) {
      return REFUSED;
    }
    switch (this) {
      case CANCEL -> transitions.cancel(tables);
      case RESCHEDULE -> transitions.reschedule(tables);
      case RESOLVE_APPLIED -> transitions.resolveApplied(tables);
      case RESOLVE_NOT_APPLIED -> transitions.resolveNotApplied(tables);
      case OPERATOR_RETRY -> transitions.retry(tables);
      default -> transitions.release(tables, true);
    }
    return state(tables);
  }

  private static String state(Tables tables) {
    if (tables.hasSucceeded()) {
      return "succeeded";
    }
    Enum<?> state = tables.isFinished() ? tables.work : tables.dispatch;
    return state.name().toLowerCase(Locale.ROOT);
  }
}
