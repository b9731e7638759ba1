package dev.handofffence.operator;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reviews failovers and restores, and prepares switchovers. Created by {@link FailoverAdmin#list},
 * whose settings and errors apply. Thread-safe. Methods may be added in any release.
 */
public interface FailoverAdmin {

  /** {@return the detected failovers and restores, newest first (protocol section 4)} */
  List<FailoverView> list();

  /**
   * Checks for a failover or restore that {@link #list} does not list yet. This method changes
   * nothing. The failover is recorded by the next worker that runs, the next enqueue, or the next
   * operator command that changes jobs. The affected jobs are then ambiguous.
   *
   * @return the kind of the unrecorded failover, or empty if there is none
   */
  Optional<FailoverView.Kind> pending();

  /**
   * Counts the jobs that are still ambiguous because of each failover. The count includes jobs
   * enqueued in the failover's replay period, and excludes jobs that were already ambiguous before
   * the failover. Reads every unfinished job.
   *
   * @return the number of jobs by {@linkplain FailoverView#id failover ID}; failovers without such
   *     jobs are omitted
   */
  Map<Integer, Long> ambiguousJobs();

  /**
   * Records that a failover was reviewed, which clears the data loss warning (DUR410) and the
   * corresponding monitoring alert. Ambiguous jobs stay ambiguous, and new jobs may need an
   * operator until {@link FailoverView#replayPeriodEndsAt}. Idempotent.
   *
   * @param failoverId see {@link FailoverView#id}
   * @param audit the actor and reason
   * @throws dev.handofffence.FenceException DUR100 if the failover does not exist
   */
  void acknowledge(int failoverId, AuditInfo audit);

  /**
   * Declares that a failover lost no commits, and acknowledges it. Jobs can then continue if this
   * failover was the only reason that they were ambiguous. <b>If commits were lost, these jobs can
   * repeat their effects, and so can lost jobs that are enqueued again.</b> Use it only with proof
   * that the new server has every commit of the former one. Finding no lost commit is not proof.
   *
   * <p>The {@linkplain CommandResult#preview preview} of a {@linkplain WorkOperator#dryRun dry run}
   * lists the jobs, and counts those that are at risk as {@link Consequence#SENT_TWICE_IF_LOST}.
   *
   * <p>The command records the declaration, and then updates the jobs in transactions of up to 500.
   * If it is interrupted, repeat it.
   *
   * @param failoverId see {@link FailoverView#id}
   * @param audit the actor and reason
   * @return the number of jobs that are no longer ambiguous
   * @throws dev.handofffence.FenceException DUR100 if the failover does not exist; DUR165 if a
   *     worker has found that a commit is missing; DUR118 if open transactions block the command
   *     for one minute
   */
  CommandResult confirmNoDataLoss(int failoverId, AuditInfo audit);

  /**
   * Pauses all claims for a planned switchover, and waits for running attempts to finish. The wait
   * is limited to half the duration of the pause. Enqueueing continues.
   *
   * <p>If a worker connects to the new primary before the pause ends, the library knows that claims
   * were still paused at the switchover. The jobs that were waiting cannot have started on the old
   * primary, so they do not become ambiguous. The pause does not show that enqueues and
   * cancellations have survived, so the failover still needs an acknowledgment.
   *
   * <p>The pause can be extended but not shortened. If it could be ended early, the switchover
   * might lose that update. The new primary would still show the pause, and the library would
   * wrongly conclude that no jobs had been claimed.
   *
   * @param pause how long to pause, from one second to one hour
   * @param audit the actor and reason
   * @return true if no attempt is running; false on timeout or interrupt. An attempt that still
   *     runs during the switchover becomes ambiguous unless its worker reports the outcome
   * @throws dev.handofffence.FenceException DUR100 if the pause is out of range; DUR118 if open
   *     transactions block the command for one minute
   */
  boolean prepareSwitchover(Duration pause, AuditInfo audit);
}
