package dev.handofffence.internal.operator;

import dev.handofffence.Problem;
import dev.handofffence.WorkState;
import dev.handofffence.operator.SuspendReason;
import dev.handofffence.operator.WorkView;
import java.time.Instant;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A job whose rows are locked by the current transaction.
 *
 * @param hasOldEpoch whether it is unfinished and has not been released since the last rotation
 * @param now the database time after locking
 * @param hasLateEffect whether a stored outcome shows an effect that the job's state may not
 *     reflect
 */
record LockedWork(WorkView view, boolean hasOldEpoch, Instant now, boolean hasLateEffect) {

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
   * Returns the earliest start after a retry. A ready job is due immediately; any other job keeps
   * its requested start time.
   */
  Instant retryTime() {
    return view.state() == WorkState.READY ? now : view.notBefore().orElse(now);
  }

  String resultFormat() {
    return view.resultFormat();
  }

  boolean isAmbiguous() {
    return view.ambiguous();
  }

  UUID id() {
    return view.workId();
  }

  /** Whether a worker may be running the job. The lease can belong to an earlier epoch. */
  boolean isLeased() {
    return view.leaseExpiresAt().isPresent();
  }

  boolean isFailedOrCanceled() {
    return view.state() == WorkState.FAILED || view.state() == WorkState.CANCELED;
  }

  /** Whether the job is ready and waits for the start time that the application requested. */
  boolean isScheduled() {
    return view.state() == WorkState.READY && view.notBefore().filter(now::isBefore).isPresent();
  }

  /** Whether the job is pending, before or after its timeout. */
  boolean awaitsOutcome() {
    return view.state() == WorkState.PENDING
        || view.suspendReason().orElse(null) == SuspendReason.AWAITING_OUTCOME;
  }
}
