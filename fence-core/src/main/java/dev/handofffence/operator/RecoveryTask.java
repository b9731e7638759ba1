package dev.handofffence.operator;

import dev.handofffence.Provisional;
import java.util.Optional;

/**
 * Something that remains to be done after a failover or restore. See {@link
 * FailoverAdmin#remainingTasks}.
 *
 * <p>Immutable, and compared by value.
 */
@Provisional
public interface RecoveryTask {
  /** {@return what waits} */
  Kind kind();

  /** {@return the contract whose jobs wait, or empty if the task concerns the whole store} */
  Optional<String> contract();

  /** {@return how many jobs, pauses, callbacks or conflicts wait; at least 1} */
  long count();

  /**
   * {@return what waits and what to do about it, in English sentences for an operator} The wording
   * may change in any release.
   */
  String description();

  /** The kinds of task, in the order in which to do them. */
  @Provisional
  enum Kind {
    /** Suspended jobs wait for a {@linkplain SettlementAdmin#release release}. */
    UNRELEASED_JOBS,
    /**
     * Finished jobs have an unknown effect. For example, an operator may have retried a failed job,
     * and the failover may have lost both that retry and its payment.
     */
    FINISHED_JOBS,
    /** Pauses keep attempts and lookups from running. */
    PAUSES,
    /**
     * Jobs are due, running or being looked up. Their completion callbacks may enqueue a job that
     * the failover has lost, and that may already have sent. Wait for them before you acknowledge
     * the failover, because that ends the replay period, in which new jobs count as possible
     * repeats.
     */
    BACKLOG,
    /**
     * Completion callbacks have not run yet. As with {@link #BACKLOG}, they may enqueue a job that
     * the failover has lost.
     */
    CALLBACKS,
    /** Suspended jobs need an operator, and a release does not apply to them. */
    DECISIONS,
    /** Jobs wait for the outcome of an operation that the provider has accepted. */
    PENDING_JOBS,
    /** Conflicts are open. At most 1,000 with a job and 1,000 without one are counted. */
    CONFLICTS
  }
}
