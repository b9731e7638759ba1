package dev.handofffence.internal.operator;

import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkState;
import dev.handofffence.operator.SuspendReason;
import dev.handofffence.operator.WorkView;
import java.time.Instant;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The state of a job, which a command reads after locking the job's rows. A dry run reads the same
 * data without locks.
 *
 * @param hasOldEpoch whether the job is unfinished and has not been released since the last epoch
 *     rotation
 * @param now the database time at which the job was read
 * @param hasAppliedOutcome whether a webhook, a reconciler or a worker with a stale claim has
 *     reported that the effect happened
 */
record LockedWork(WorkView view, boolean hasOldEpoch, Instant now, boolean hasAppliedOutcome) {

  /** Returns why no attempt can start at the given time, or null if one can. */
  @Nullable Problem refusalToStartAt(Instant requested) {
    Instant start = requested.isAfter(now) ? requested : now;
    if (!start.isBefore(view.deadline().orElse(Instant.MAX))) {
      return Problem.DEADLINE_PASSED;
    }
    return start.isBefore(view.repeatUntil().orElse(Instant.MAX))
        ? null
        : Problem.IDEMPOTENCY_WINDOW_PASSED;
  }

  /**
   * Returns the earliest time at which the job could start if an operator retried it now. A ready
   * job is due immediately; any other job keeps its requested start time.
   */
  Instant retryTime() {
    return is(WorkState.READY) ? now : view.notBefore().orElse(now);
  }

  boolean is(WorkState state) {
    return view.state() == state;
  }

  boolean is(ProviderSafety safety) {
    return view.providerSafety() == safety;
  }

  UUID id() {
    return view.workId();
  }

  /** Whether a worker may be running the job. The lease can belong to an earlier epoch. */
  boolean isLeased() {
    return view.leaseExpiresAt().isPresent();
  }

  boolean isFailedOrCanceled() {
    return is(WorkState.FAILED) || is(WorkState.CANCELED);
  }

  /** Whether the job is ready and waits for the start time that the application requested. */
  boolean isScheduled() {
    return is(WorkState.READY) && view.notBefore().filter(now::isBefore).isPresent();
  }

  /**
   * Whether the job is pending, or is suspended because the provider did not report the outcome in
   * time.
   */
  boolean awaitsOutcome() {
    return is(WorkState.PENDING)
        || view.suspendReason().orElse(null) == SuspendReason.AWAITING_OUTCOME;
  }

  /** Whether the job is suspended until an operator releases it. */
  boolean awaitsRelease() {
    SuspendReason reason = view.suspendReason().orElse(null);
    return reason == SuspendReason.CONTRACT_UNAVAILABLE || reason == SuspendReason.EPOCH_CHANGED;
  }
}
