package dev.handofffence.internal.operator;

import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkView;
import java.util.UUID;

/**
 * A Work whose rows this transaction has locked.
 *
 * @param isOfOldEpoch whether it has not ended and was not released after a rotation
 * @param deadlineHasPassed by the store's clock, after the last lock
 * @param lastStartHasPassed whether its contract allows no attempt any more
 */
record LockedWork(
    WorkView view, boolean isOfOldEpoch, boolean deadlineHasPassed, boolean lastStartHasPassed) {

  /** Returns the format in which its contract stores results. */
  String resultFormat() {
    return view.resultFormat();
  }

  /** Whether there may be an effect that the store does not know of. */
  boolean isInDoubt() {
    return view.ambiguous();
  }

  UUID id() {
    return view.workId();
  }

  /**
   * Whether a worker may have it. The lease may be of an older epoch: releases leave it as it is.
   */
  boolean isLeased() {
    return view.leaseExpiresAt().isPresent();
  }

  boolean hasEndedWithoutEffect() {
    return view.state() == WorkState.FAILED || view.state() == WorkState.CANCELED;
  }
}
