package dev.handofffence.operator;

import dev.handofffence.Provisional;
import dev.handofffence.WorkState;

/**
 * The state of a job as the console and the CLI present it. It is derived from the stored {@link
 * WorkState} and the database clock.
 *
 * <p>A finished job keeps its status if its effect changes later, as when a debit is returned. To
 * learn whether the effect has happened, use {@link WorkView#effect}.
 */
public enum DisplayStatus {
  /**
   * Waiting for a start time that was set by a delay, {@code runAt}, reschedule, snooze or
   * throttled attempt.
   */
  SCHEDULED(WorkState.READY),
  /** Waiting for an earlier job with the same ordering key to finish. */
  BLOCKED(WorkState.READY),
  /** Due, and waiting for a worker or for flow control. */
  QUEUED(WorkState.READY),
  /** Claimed by a worker. */
  RUNNING(WorkState.LEASED),
  /** Waiting for another attempt. An earlier attempt may have had an effect. */
  RETRYING(WorkState.READY),
  /** Accepted by the provider, which reports the outcome later. */
  PENDING(WorkState.PENDING),
  /**
   * Suspended while the reconciler asks the provider about an ambiguous or overdue outcome. The job
   * needs attention once this has taken six hours longer than its lookup delay.
   */
  CHECKING(WorkState.SUSPENDED),
  /** Suspended, and not expected to continue without an operator. Any lookups continue. */
  NEEDS_DECISION(WorkState.SUSPENDED),
  /** The effect occurred. */
  SUCCEEDED(WorkState.SUCCEEDED),
  /** Failed without an effect. */
  FAILED(WorkState.FAILED),
  /** Canceled without an effect. */
  CANCELED(WorkState.CANCELED);

  private final WorkState state;

  DisplayStatus(WorkState state) {
    this.state = state;
  }

  /** {@return the stored state of a job with this status (protocol section 2)} */
  public WorkState state() {
    return state;
  }

  /**
   * {@return whether jobs with this status are unfinished, and expected to continue without an
   * operator} Such a job can still {@linkplain WorkView#needsAttention need attention}, for example
   * after a day of retries.
   */
  public boolean isInProgress() {
    return !state.isTerminal() && this != NEEDS_DECISION;
  }

  /** {@return whether jobs with this status need only a worker, once they are due} */
  @Provisional
  public boolean isWaitingForWorker() {
    return this == QUEUED || this == RETRYING || this == CHECKING;
  }
}
