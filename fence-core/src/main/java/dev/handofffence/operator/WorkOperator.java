package dev.handofffence.operator;

import dev.handofffence.Evidence;
import dev.handofffence.FenceException;
import dev.handofffence.Limit;
import dev.handofffence.ProviderSafety;
import dev.handofffence.internal.operator.StoreOperator;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import javax.sql.DataSource;

/**
 * Inspects, retries, resolves and cancels jobs across all scopes (protocol section 7).
 *
 * <pre>{@code
 * WorkOperator operator = WorkOperator.of(dataSource);
 * CommandResult result =
 *     operator.retry(
 *         WorkFilter.byState(WorkState.FAILED).withCode("provider_503"),
 *         AuditInfo.reason("provider outage is over").commandId("INC-42"));
 * }</pre>
 *
 * <p>A command applies to every job that matches its filter, in transactions of up to 500 jobs. As
 * an exception, if a filter with a job key matches several jobs, the command throws DUR132 and
 * changes nothing.
 *
 * <p>To resume an interrupted command, repeat it with the same {@link AuditInfo#commandId(String)
 * command ID}. Jobs that do not meet the command's preconditions are counted in {@link
 * CommandResult#refused}.
 *
 * <p>Thread-safe. Each transaction uses its own connection. Methods that access the database throw
 * {@link FenceException} DUR103 if it is unreachable, and DUR4xx if its schema is incompatible.
 */
public interface WorkOperator {

  /**
   * Creates an operator without connecting to the database.
   *
   * @param dataSource a data source for the operator role. If the application uses one database
   *     role for everything, pass its regular data source
   * @return the operator
   */
  static WorkOperator of(DataSource dataSource) {
    return new StoreOperator(dataSource);
  }

  /**
   * Counts the jobs that have not succeeded, and the succeeded jobs whose effect is disputed.
   *
   * @return one count per contract, status, code and effect, largest first
   */
  List<WorkCount> counts();

  /**
   * Reads the statistics of all contracts. The query scans all unfinished jobs, but no finished
   * ones.
   *
   * @param period the period to cover
   * @return the statistics
   */
  WorkStatistics statistics(WorkStatistics.Period period);

  /**
   * Reads the statistics of one contract.
   *
   * @param period the period to cover
   * @param contract the contract name; for an unknown name, the statistics show no attempts or jobs
   * @return the statistics
   */
  WorkStatistics statistics(WorkStatistics.Period period, String contract);

  /**
   * Lists matching jobs.
   *
   * <p>The search can miss older matches. In a single scope, it examines the newest 20,000 jobs.
   * Otherwise, it searches 100 scopes at a time and examines the newest 2,000 jobs of each such
   * batch. If the filter has a key, ID or state, an index narrows the search before these limits
   * apply.
   *
   * @param filter the jobs to list
   * @param limit the maximum number of results, 1 to 1,000
   * @return the jobs, most recently enqueued first
   * @throws FenceException DUR100 if the limit is out of range
   */
  List<WorkView> list(WorkFilter filter, int limit);

  /**
   * Loads the permits and history of a job.
   *
   * @param work a job from {@link #list}
   * @return the given snapshot with the current permits and history
   */
  WorkDetails details(WorkView work);

  /**
   * Loads the payload, result and headers of a job.
   *
   * @param work a job from {@link #list}
   * @return the content, or empty if the job has been purged
   */
  Optional<WorkContent> content(WorkView work);

  /** {@return up to 1,000 unacknowledged conflicts, oldest job first} */
  List<WorkConflict> conflicts();

  /**
   * Closes a conflict after it has been handled, for example with a refund. The job's state does
   * not change, and the conflict stays in the job's history.
   *
   * @param conflict a conflict from {@link #conflicts}
   * @param audit the reason and actor
   * @return false if it was already acknowledged
   */
  boolean acknowledge(WorkConflict conflict, AuditInfo audit);

  /**
   * Loads the exceptions of a job's attempts, completion callbacks and reconcilers. Exception
   * messages can contain application data, so show them only to users who may read the job's {@link
   * #content}.
   *
   * <p>For each of these three kinds of call, the store keeps the latest error, as well as the
   * errors of the first 24 calls.
   *
   * @param work a job from {@link #list}
   * @return the errors, oldest first; empty if the job has been purged
   */
  List<WorkError> errors(WorkView work);

  /**
   * {@return the number of failing completion callbacks and reconcilers per contract, largest
   * first}
   */
  List<FailingCall.Count> failingCallCounts();

  /**
   * Lists failing completion callbacks and reconcilers.
   *
   * @param filter the jobs to consider
   * @param limit the maximum number of results, 1 to 1,000
   * @return the calls, most recently enqueued job first
   * @throws FenceException DUR100 if the limit is out of range
   */
  List<FailingCall> failingCalls(WorkFilter filter, int limit);

  /**
   * Makes failing completion callbacks and reconcilers due immediately, without changing the state
   * of their jobs. A callback that is running is refused with DUR118.
   *
   * @param filter the jobs to consider; those without a failing call are ignored
   * @param audit the reason, actor and command ID
   * @return the number of changed and refused jobs
   */
  CommandResult retryCalls(WorkFilter filter, AuditInfo audit);

  /**
   * Gives ready, suspended, failed or canceled jobs a new retry budget and at least one attempt. A
   * ready job becomes due immediately, even if its {@linkplain WorkView#notBefore() start time} is
   * in the future. A job in any other state still waits for its start time. The provider key does
   * not change.
   *
   * <p>A canceled job needs {@link WorkFilter#includingCanceled()}, and a rejected job needs {@link
   * WorkFilter#includingRejected()}. No condition implies these options. A ready job with a future
   * start time must be {@linkplain WorkFilter#namesJobs() named}, or selected with {@link
   * WorkFilter#includingScheduled()} or {@link WorkStatus#SCHEDULED}. Otherwise, these jobs are
   * refused (DUR131).
   *
   * <p>With any filter, a job is refused if it is leased (DUR116), has succeeded (DUR110), is past
   * its deadline (DUR123) or belongs to a disabled scope (DUR107). It is also refused if it is
   * pending, or suspended because its outcome did not arrive in time (DUR142). An ambiguous job
   * must be {@linkplain #resolve resolved} first if it is unsafe to repeat (DUR117) or its
   * idempotency window has ended (DUR130).
   *
   * @param filter the jobs to retry
   * @param audit the reason, actor and command ID
   * @return the number of changed and refused jobs
   */
  CommandResult retry(WorkFilter filter, AuditInfo audit);

  /**
   * Changes the time of the next attempt of ready jobs. A bulk command refuses jobs with a future
   * start time unless the filter explicitly includes them, as for {@link #retry}. A job is also
   * refused if it is not ready (DUR110, DUR116), or if the new time is too late for the job's
   * deadline (DUR123) or idempotency window (DUR130).
   *
   * @param filter the jobs to move
   * @param runAt an instant before the year 10000; a past instant makes the jobs due immediately
   * @param audit the reason, actor and command ID
   * @return the number of changed and refused jobs
   * @throws FenceException DUR100 if the time is out of range
   */
  CommandResult reschedule(WorkFilter filter, Instant runAt, AuditInfo audit);

  /**
   * Records whether ambiguous effects happened. If the effect was applied, the job succeeds. If the
   * provider rejected the request, the job fails. If the effect was not applied, the job is retried
   * as its contract allows. With {@link ProviderSafety#MANUAL_RESOLUTION}, a job whose effect was
   * not applied instead stays suspended until an operator retries or cancels it.
   *
   * <p>A job with an open operation must be named, and resolved as applied or rejected (DUR142). A
   * finished job can be resolved while its effect is unknown; it keeps its state.
   *
   * @param filter the jobs to resolve
   * @param evidence the outcome at the provider; a string result must be valid JSON if the contract
   *     stores JSON
   * @param audit the reason, actor and command ID
   * @return the number of changed and refused jobs
   * @throws FenceException DUR100 if the evidence has the value unknown or its result cannot be
   *     encoded; DUR132 if the evidence has a result or a reference and several jobs match
   */
  CommandResult resolve(WorkFilter filter, Evidence<?> evidence, AuditInfo audit);

  /**
   * Cancels jobs. If an effect may have happened, the job finishes once the outcome is known. A
   * finished job keeps its state, but a retry then needs {@link WorkFilter#includingCanceled()}.
   *
   * @param filter the jobs to cancel
   * @param audit the reason, actor and command ID
   * @return the number of changed and refused jobs
   */
  CommandResult cancel(WorkFilter filter, AuditInfo audit);

  /**
   * Releases jobs of earlier epochs after a restore, or any other event that may have lost commits.
   * The database may have no record of effects that happened, so a job runs only if it is safe to
   * repeat. The others wait for {@link #resolve} or a reconciler.
   *
   * @param filter the jobs to release
   * @param audit the reason, actor and command ID
   * @return the number of changed and refused jobs
   */
  CommandResult releaseAfterRestore(WorkFilter filter, AuditInfo audit);

  /**
   * Releases jobs of earlier epochs after a rotation that lost no commits. Every job continues from
   * its recorded state. If commits may have been lost, use {@link #releaseAfterRestore} instead,
   * because continuing from an outdated state could repeat an effect.
   *
   * @param filter the jobs to release
   * @param audit the reason, actor and command ID
   * @return the number of changed and refused jobs
   */
  CommandResult releaseAfterRotation(WorkFilter filter, AuditInfo audit);

  /**
   * Creates an operator that evaluates commands without changing anything. Each command returns the
   * result that it would have if it were applied, and {@link #prepareSwitchover} does not wait.
   * Flow control and schedule commands are executed and rolled back, so they briefly hold their
   * locks. To apply a command to exactly the jobs that were previewed:
   *
   * <pre>{@code
   * Preview preview = operator.dryRun().retry(filter, audit).preview();
   * operator.retry(WorkFilter.exactly(preview.jobs()), audit);
   * }</pre>
   *
   * @return the dry-run operator
   */
  WorkOperator dryRun();

  /**
   * Creates an operator that reports the progress of commands that change jobs.
   *
   * @param listener receives the running total after each batch, on the calling thread
   * @return a copy with this listener
   */
  WorkOperator onProgress(Consumer<CommandResult> listener);

  /** {@return all scopes, ordered by name} */
  List<ScopeView> scopes();

  /**
   * Permanently disables a scope. Its jobs are canceled if they had no effect, and suspended if
   * their effect is unknown. No new jobs can be enqueued. Waits up to one minute for open
   * transactions that use the scope.
   *
   * @param scope the scope to disable
   * @param audit the reason, actor and command ID
   * @return the number of canceled and suspended jobs; 0 if another command already disabled the
   *     scope
   * @throws FenceException DUR113 if the scope does not exist, DUR118 if the wait times out, DUR102
   *     if the command ID was used with another actor or reason
   */
  long disableScope(String scope, AuditInfo audit);

  /**
   * Stops workers from claiming the target's jobs until the target is resumed. No permit is granted
   * after this method returns (protocol section 4). The pause does not affect enqueueing,
   * reconcilers, completion callbacks or jobs that are already claimed. Paused jobs consume neither
   * attempts nor retry budget, but their deadlines still apply.
   *
   * @param target the jobs to pause
   * @param audit the reason, actor and command ID
   * @return false if the target was already paused, or if a command with this ID has paused it
   *     before
   * @throws FenceException DUR145 if the provider or contract is unknown, DUR113 if the scope is
   *     unknown, DUR118 if claims in progress do not finish within a minute, DUR102 if the command
   *     is repeated with another actor or reason
   */
  boolean pause(FlowTarget target, AuditInfo audit);

  /**
   * Removes the pause with exactly this target; overlapping pauses remain. For a provider, also
   * closes the circuit breaker and ends a {@code Retry-After} hold. Workers see the change within
   * about a second.
   *
   * @param target the jobs to resume
   * @param audit the reason, actor and command ID
   * @return whether anything changed
   * @throws FenceException as for {@link #pause}
   */
  boolean resume(FlowTarget target, AuditInfo audit);

  /**
   * Overrides the limit that the application declares for a provider, or for that provider's jobs
   * in one scope. The override replaces both the concurrency limit and the rate limit. It remains
   * in effect when the application is redeployed.
   *
   * @param target a provider, optionally in one scope
   * @param limit the new limit
   * @param audit the reason, actor and command ID
   * @throws FenceException DUR100 if the target is not a provider; otherwise as for {@link #pause}
   */
  void overrideLimit(FlowTarget target, Limit limit, AuditInfo audit);

  /**
   * Removes an override, so that the limit declared by the application applies again.
   *
   * @param target a provider, optionally in one scope
   * @param audit the reason, actor and command ID
   * @return whether there was an override
   * @throws FenceException as for {@link #overrideLimit}
   */
  boolean resetLimit(FlowTarget target, AuditInfo audit);

  /** {@return the active pauses, oldest first} */
  List<PauseView> pauses();

  /**
   * {@return the providers, ordered by name} Each provider is followed by an entry for each scope
   * that has its own limit override, hold or open circuit breaker.
   */
  List<ProviderView> providers();

  /**
   * Explains why flow control currently prevents a job from being claimed.
   *
   * @param work a job from {@link #list}
   * @return the longest wait, or empty if there is none or the job is not ready
   */
  Optional<FlowWait> waiting(WorkView work);

  /** {@return up to 1,000 workers, most recent heartbeat first} */
  List<WorkerView> workers();

  /** {@return the detected failovers and restores, newest first (protocol section 4)} */
  List<FailoverView> failovers();

  /**
   * Checks for a failover or restore that {@link #failovers} does not list yet. This method changes
   * nothing. The failover is recorded by the next worker that runs, the next enqueue, or the next
   * operator command that changes jobs. The affected jobs are then ambiguous.
   *
   * @return the kind of the unrecorded failover, or empty if there is none
   */
  Optional<FailoverView.Kind> pendingFailover();

  /**
   * Counts the jobs that are still ambiguous because of each failover. The count includes jobs
   * enqueued in the failover's replay period, and excludes jobs that were already ambiguous before
   * the failover. Reads every unfinished job.
   *
   * @return the number of jobs by {@linkplain FailoverView#id failover ID}; failovers without such
   *     jobs are omitted
   */
  Map<Integer, Long> ambiguousJobsByFailover();

  /**
   * Records that a failover was reviewed, which clears the data loss warning (DUR410) and the
   * corresponding monitoring alert. Ambiguous jobs stay ambiguous. Idempotent.
   *
   * @param failoverId see {@link FailoverView#id}
   * @param audit the actor and reason
   * @throws dev.handofffence.FenceException DUR100 if the failover does not exist
   */
  void acknowledgeFailover(int failoverId, AuditInfo audit);

  /**
   * Declares that a failover lost no commits, and acknowledges it. Jobs can then continue if this
   * failover was the only reason that they were ambiguous. <b>If commits were lost, these jobs can
   * repeat their effects.</b>
   *
   * <p>The command records the declaration, and then updates the jobs in transactions of up to 500.
   * If it is interrupted, repeat it.
   *
   * @param failoverId see {@link FailoverView#id}
   * @param audit the actor and reason
   * @return the number of jobs that are no longer ambiguous
   * @throws dev.handofffence.FenceException DUR100 if the failover does not exist; DUR118 if open
   *     transactions block the command for one minute
   */
  long confirmNoDataLoss(int failoverId, AuditInfo audit);

  /**
   * Pauses all claims for a planned switchover, and waits for running attempts to finish. The wait
   * is limited to half the duration of the pause. Enqueueing continues.
   *
   * <p>If a worker connects to the new primary before the pause ends, the library knows that claims
   * were still paused at the switchover. The jobs that were waiting cannot have started on the old
   * primary, so they do not become ambiguous.
   *
   * <p>The pause can be extended but not shortened. If it could be ended early, the switchover
   * might lose that update. The new primary would still show the pause, and the library would
   * wrongly conclude that no jobs had been claimed.
   *
   * @param pause how long to pause, from one second to one hour
   * @return true if no attempt is running; false on timeout or interrupt. Attempts that still run
   *     during the switchover become ambiguous
   * @throws dev.handofffence.FenceException DUR100 if the pause is out of range; DUR118 if open
   *     transactions block the command for one minute
   */
  boolean prepareSwitchover(Duration pause);

  /**
   * Stops a worker from claiming jobs, starting with its next heartbeat.
   *
   * @param workerId the ID from {@link #workers}
   * @return false if the worker is unknown or has stopped
   */
  boolean drain(UUID workerId);

  /**
   * Lets a drained worker claim jobs again, starting with its next heartbeat.
   *
   * @param workerId the ID from {@link #workers}
   * @return false if the worker is unknown or has stopped
   */
  boolean resume(UUID workerId);

  /**
   * Lists schedules in the order of their next run, so that overdue schedules come first. Schedules
   * of disabled scopes are omitted.
   *
   * @param search a scope, a contract name or a prefix of the schedule name; empty for all
   * @param limit the maximum number of results, from 1 to 1,000
   * @return the schedules
   */
  List<ScheduleView> schedules(String search, int limit);

  /** {@return the number of schedules by contract and status} */
  List<ScheduleView.Count> scheduleCounts();

  /**
   * Pauses a schedule. Workers skip its runs until it is resumed; existing jobs are not affected.
   *
   * @param scope the schedule's scope
   * @param name the schedule's name
   * @param audit the reason and actor to record
   * @return whether this call changed the schedule
   * @throws dev.handofffence.FenceException DUR150 if the schedule does not exist
   */
  boolean pauseSchedule(String scope, String name, AuditInfo audit);

  /**
   * Resumes a schedule. Runs that were skipped during the pause are not enqueued.
   *
   * @param scope the schedule's scope
   * @param name the schedule's name
   * @param audit the reason and actor to record
   * @return whether this call changed the schedule
   * @throws dev.handofffence.FenceException DUR150 if the schedule does not exist
   */
  boolean resumeSchedule(String scope, String name, AuditInfo audit);

  /**
   * Deletes a schedule, but not its jobs. If a worker still declares the schedule, that worker
   * recreates it within a minute.
   *
   * @param scope the schedule's scope
   * @param name the schedule's name
   * @param audit the reason and actor to record
   * @return whether this call changed the schedule
   * @throws dev.handofffence.FenceException DUR150 if the schedule does not exist
   */
  boolean deleteSchedule(String scope, String name, AuditInfo audit);
}
