package dev.handofffence.internal.operator;

import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkView;
import java.util.UUID;

/**
 * A job whose rows are locked by the current transaction.
 *
 * @param hasOldEpoch whether it is unfinished and has not been released since the last rotation
 * @param deadlineHasPassed evaluated on the database clock after locking
 * @param startDeadlineHasPassed whether it is too old for another attempt
 */
record LockedWork(
    WorkView view, boolean hasOldEpoch, boolean deadlineHasPassed, boolean startDeadlineHasPassed) {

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
}
