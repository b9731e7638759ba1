package dev.handofffence.internal.operator;

import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkState;
import dev.handofffence.internal.codec.PayloadCodecs;
import dev.handofffence.internal.dispatch.Decision;
import dev.handofffence.internal.operator.SearchSql.Source;
import dev.handofffence.operator.SuspendReason;
import java.util.HexFormat;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A decision that is wanted, with its conditions (protocol section 7). The next state of the Work
 * is decided by {@link dev.handofffence.internal.dispatch.TransitionSql}.
 *
 * @param everywhere where to look when a filter names neither a Work nor a state
 * @param result of the effect; null when it has none or none is known
 * @param wasRestored whether effects since the last epoch may have been forgotten
 * @param objection returns the condition that a Work does not meet; null when it meets all
 */
record Proposal(
    CommandKind kind,
    Source everywhere,
    Decision decision,
    @Nullable KnownResult result,
    boolean wasRestored,
    Function<LockedWork, @Nullable Problem> objection) {

  static Proposal cancel() {
    return new Proposal(
        CommandKind.CANCEL, Source.UNENDED, Decision.CANCELED, null, true, work -> null);
  }

  /**
   * Settles an effect that is in doubt.
   *
   * @param kind RESOLVE, or RECONCILE, which does not count where no provider can tell
   */
  static Proposal prove(CommandKind kind, boolean isApplied, @Nullable KnownResult result) {
    return new Proposal(
        kind,
        Source.SUSPENDED,
        isApplied ? Decision.APPLIED : Decision.NOT_APPLIED,
        result,
        true,
        work -> {
          if (!isSuspended(work)) {
            return Problem.TRANSITION_REJECTED;
          }
          boolean isProof =
              work.isInDoubt()
                  && (kind == CommandKind.RESOLVE || !isManual(work))
                  && (result == null
                      ? !isApplied || !isManual(work) || !hasResult(work)
                      : result.fits(work.resultFormat()));
          return isProof ? null : Problem.EVIDENCE_REQUIRED;
        });
  }

  static Proposal retry() {
    return new Proposal(
        CommandKind.RETRY,
        Source.UNENDED_OR_WITHOUT_EFFECT,
        Decision.RETRIED,
        null,
        true,
        Proposal::objectionToRunning);
  }

  static Proposal release(boolean wasRestored) {
    return new Proposal(
        CommandKind.RELEASE,
        Source.OF_OLD_EPOCH,
        Decision.RELEASED,
        null,
        wasRestored,
        work -> isHeldUp(work) || work.isOfOldEpoch() ? null : Problem.TRANSITION_REJECTED);
  }

  /** Whether it makes Work run, which must not happen in a disabled scope. */
  boolean letsWorkRun() {
    return decision == Decision.RETRIED || decision == Decision.RELEASED;
  }

  /** Whether it is about the Work as it was looked at; a cancellation is wanted in any case. */
  boolean restsOnARevision() {
    return decision != Decision.CANCELED;
  }

  /** Whether the Work keeps its state, and its row only records the decision. */
  boolean keepsStateOf(LockedWork work) {
    return work.isLeased() || (decision == Decision.RELEASED && !isHeldUp(work));
  }

  /** Tells apart decisions of one kind under the same id. */
  String content() {
    return decision
        + (wasRestored ? " restored" : "")
        + (result == null ? "" : " " + HexFormat.of().formatHex(result.bytes()));
  }

  private static @Nullable Problem objectionToRunning(LockedWork work) {
    if (work.isLeased()) {
      return Problem.TRANSITION_REJECTED;
    } else if (work.deadlineHasPassed()) {
      return Problem.DEADLINE_PASSED;
    } else if (work.lastStartHasPassed()) {
      return Problem.TRANSITION_REJECTED;
    } else if (isSuspended(work) && work.view().cancelRequestedAt().isPresent()) {
      return Problem.CANCELLATION_REQUESTED;
    }
    return work.isInDoubt() && !mayBeRepeated(work) ? Problem.EVIDENCE_REQUIRED : null;
  }

  private static boolean isSuspended(LockedWork work) {
    return work.view().state() == WorkState.SUSPENDED && !work.isLeased();
  }

  /** Whether it goes on as soon as it is released. */
  private static boolean isHeldUp(LockedWork work) {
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
