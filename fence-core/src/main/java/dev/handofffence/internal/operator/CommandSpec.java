package dev.handofffence.internal.operator;

import dev.handofffence.Evidence;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkState;
import dev.handofffence.internal.codec.PayloadCodecs;
import dev.handofffence.internal.dispatch.Decision;
import dev.handofffence.internal.operator.SearchSql.Source;
import dev.handofffence.operator.SuspendReason;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkStatus;
import java.time.Instant;
import java.util.HexFormat;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A command with its preconditions (protocol section 7). {@link
 * dev.handofffence.internal.dispatch.TransitionSql} determines the next state.
 *
 * @param defaultSource the candidates if the filter has no ID, key or state
 * @param result the result of the effect, or null if there is none
 * @param wasRestored whether commits of earlier epochs may have been lost
 * @param refusal returns why a job is refused, or null if it is eligible
 * @param startTime the new start time; used only by a reschedule
 * @param code the job's code if the command finishes it
 */
record CommandSpec(
    CommandKind kind,
    Source defaultSource,
    Decision decision,
    @Nullable KnownResult result,
    boolean wasRestored,
    Function<LockedWork, @Nullable Problem> refusal,
    Instant startTime,
    String code) {

  private CommandSpec(
      CommandKind kind,
      Source defaultSource,
      Decision decision,
      @Nullable KnownResult result,
      boolean wasRestored,
      Function<LockedWork, @Nullable Problem> refusal) {
    this(kind, defaultSource, decision, result, wasRestored, refusal, Instant.EPOCH, kind.text());
  }

  static CommandSpec cancel() {
    return new CommandSpec(
        CommandKind.CANCEL, Source.UNFINISHED, Decision.CANCELED, null, true, work -> null);
  }

  /**
   * Resolves an ambiguous effect.
   *
   * @param kind RESOLVE or RECONCILE; manual-resolution contracts refuse the latter
   */
  static CommandSpec resolve(CommandKind kind, Evidence<?> evidence, @Nullable KnownResult result) {
    boolean isApplied = evidence.isApplied();
    Decision withoutEffect =
        evidence.rejectionCode().isPresent() ? Decision.FAILED : Decision.NOT_APPLIED;
    return new CommandSpec(
        kind,
        Source.SUSPENDED,
        isApplied ? Decision.APPLIED : withoutEffect,
        result,
        true,
        work -> {
          if (work.isLeased() || !(isSuspended(work) || work.isAmbiguous())) {
            return Problem.TRANSITION_REJECTED;
          }
          if (!work.isAmbiguous()) {
            return Problem.NOT_AMBIGUOUS;
          } else if (kind != CommandKind.RESOLVE && isManual(work)) {
            return Problem.EVIDENCE_REQUIRED;
          }
          boolean isResultValid =
              result == null
                  ? !isApplied || !isManual(work) || !hasResult(work)
                  : result.isCompatible(work.resultFormat());
          return isResultValid ? null : Problem.RESULT_INVALID;
        },
        Instant.EPOCH,
        evidence.rejectionCode().orElse(kind.text()));
  }

  static CommandSpec retry(WorkFilter filter) {
    return new CommandSpec(
        CommandKind.RETRY,
        Source.NOT_SUCCEEDED,
        Decision.RETRIED,
        null,
        true,
        work -> isRequested(work, filter) ? retryRefusal(work) : Problem.NOT_REQUESTED);
  }

  static CommandSpec reschedule(WorkFilter filter, Instant startTime) {
    return new CommandSpec(
        CommandKind.RESCHEDULE,
        Source.UNFINISHED,
        Decision.RESCHEDULED,
        null,
        true,
        work -> {
          if (work.view().state() != WorkState.READY) {
            return Problem.TRANSITION_REJECTED;
          }
          return isRequested(work, filter)
              ? work.refusalToStartAt(startTime)
              : Problem.NOT_REQUESTED;
        },
        startTime,
        CommandKind.RESCHEDULE.text());
  }

  static CommandSpec release(boolean wasRestored) {
    return new CommandSpec(
        CommandKind.RELEASE,
        Source.OLD_EPOCH,
        Decision.RELEASED,
        null,
        wasRestored,
        work -> awaitsRelease(work) || work.hasOldEpoch() ? null : Problem.TRANSITION_REJECTED);
  }

  /** Whether the command makes jobs runnable, which a disabled scope forbids. */
  boolean makesRunnable() {
    return decision == Decision.RETRIED || decision == Decision.RELEASED;
  }

  /** Whether the command is valid only for the revision that was read. */
  boolean checksRevision() {
    return decision != Decision.CANCELED;
  }

  boolean keepsStateOf(LockedWork work) {
    return work.isLeased()
        || (decision == Decision.CANCELED && work.awaitsOutcome())
        || (decision == Decision.RELEASED && !awaitsRelease(work));
  }

  /** Returns the arguments that are part of the command's fingerprint. */
  String content() {
    return decision
        + (decision == Decision.RESCHEDULED ? " " + startTime : "")
        + (wasRestored ? " restored" : "")
        + (decision == Decision.FAILED ? " " + code : "")
        + (result == null ? "" : " " + HexFormat.of().formatHex(result.bytes()));
  }

  /** A broad filter must not start jobs that were deliberately delayed or stopped. */
  private static boolean isRequested(LockedWork work, WorkFilter filter) {
    if (filter.namesJobs()) {
      return true;
    } else if (work.view().state() == WorkState.CANCELED) {
      return filter.state().isPresent();
    } else if (work.view().rejected()) {
      return filter.code().isPresent();
    }
    return !work.isScheduled()
        || filter.includesScheduled()
        || filter.status().orElse(null) == WorkStatus.SCHEDULED;
  }

  private static @Nullable Problem retryRefusal(LockedWork work) {
    Problem timeRefusal = work.refusalToStartAt(work.retryTime());
    if (work.isLeased()) {
      return Problem.TRANSITION_REJECTED;
    } else if (work.hasLateEffect()) {
      return Problem.EFFECT_CONFIRMED;
    } else if (work.awaitsOutcome()) {
      return Problem.OUTCOME_PENDING;
    } else if (timeRefusal != null) {
      return timeRefusal;
    } else if (isSuspended(work) && work.view().cancelRequestedAt().isPresent()) {
      return Problem.CANCELLATION_REQUESTED;
    }
    return work.isAmbiguous() && !mayBeRepeated(work) ? Problem.EVIDENCE_REQUIRED : null;
  }

  private static boolean isSuspended(LockedWork work) {
    return work.view().state() == WorkState.SUSPENDED && !work.isLeased();
  }

  private static boolean awaitsRelease(LockedWork work) {
    SuspendReason reason = work.view().suspendReason().orElse(null);
    return reason == SuspendReason.CONTRACT_UNAVAILABLE || reason == SuspendReason.EPOCH_CHANGED;
  }

  private static boolean mayBeRepeated(LockedWork work) {
    ProviderSafety safety = work.view().providerSafety();
    return safety == ProviderSafety.IDEMPOTENT || safety == ProviderSafety.PROVIDER_KEYED;
  }

  private static boolean hasResult(LockedWork work) {
    return !work.resultFormat().equals(PayloadCodecs.NONE);
  }

  private static boolean isManual(LockedWork work) {
    return work.view().providerSafety() == ProviderSafety.MANUAL_RESOLUTION;
  }
}
