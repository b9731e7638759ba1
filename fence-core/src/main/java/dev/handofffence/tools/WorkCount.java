package dev.handofffence.tools;

import dev.handofffence.Effect;
import dev.handofffence.Provisional;
import dev.handofffence.WorkState;
import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.WorkView;
import java.time.Duration;
import java.util.Optional;

/**
 * The number of jobs with the same contract, status, code, effect and need for attention.
 *
 * <p>Immutable, and compared by value.
 */
@Provisional
public interface WorkCount {
  /** {@return the contract name} */
  String contract();

  /** {@return the status of the jobs} */
  DisplayStatus status();

  /** {@return whether the jobs {@linkplain WorkView#needsAttention need a person}} */
  boolean needsAttention();

  /**
   * {@return the suspend reason of suspended jobs, or the final code of finished jobs} For
   * {@linkplain DisplayStatus#CHECKING checking} jobs, although they are suspended, and for all
   * other jobs, it is the code of their last unsuccessful attempt, if any. A job whose pending
   * outcome is overdue always has {@code awaiting_outcome}.
   */
  Optional<String> code();

  /**
   * {@return whether the jobs have had their effect} After a failover that may have lost a send, a
   * job without an effect counts as unknown until a worker has checked whether the failover affects
   * it. Counts do not check the server, so they change only once a worker has recorded the
   * failover. A search makes that check itself, so it can already show {@code NO} for the same job.
   */
  Effect effect();

  /** {@return the number of jobs} */
  long count();

  /**
   * {@return how long the oldest job has been due, leased, suspended or finished, depending on the
   * status; zero if all jobs are due in the future} A checking job is due when its next lookup is.
   */
  Duration age();

  /**
   * {@return like {@code age}, but ignores the queued, retrying and checking jobs that are paused}
   */
  Duration unpausedAge();

  /**
   * {@return for retrying and checking jobs, the time since their earliest unsuccessful attempt, or
   * since their pending outcome became overdue; otherwise zero}
   */
  Duration failingFor();

  /**
   * {@return whether the jobs count toward the {@link WorkStatistics#backlog}} Those are the
   * queued, retrying, checking and blocked jobs, and the scheduled ones that wait for another
   * attempt, as after a throttled one.
   */
  default boolean isInBacklog() {
    return status().isWaitingForWorker()
        || status() == DisplayStatus.BLOCKED
        || (status() == DisplayStatus.SCHEDULED && code().isPresent());
  }

  /** {@return the state of the jobs} */
  default WorkState state() {
    return status().state();
  }
}
