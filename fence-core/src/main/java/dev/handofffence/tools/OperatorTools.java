package dev.handofffence.tools;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.Provisional;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkRevision;
import dev.handofffence.operator.WorkView;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * The queries behind the console, the CLI and the metrics. {@link WorkOperator#tools} returns an
 * instance, which uses that operator's data source and keys.
 *
 * <p>Thread-safe. No method changes a job. Each throws the same exceptions as a {@link
 * WorkOperator} if the database is unreachable or its schema is incompatible.
 */
@Provisional
public interface OperatorTools {

  /**
   * Counts the jobs that have not succeeded, and the succeeded jobs whose effect is disputed.
   *
   * @return one count per contract, status, code, effect and need for attention, largest first
   */
  List<WorkCount> counts();

  /**
   * Reads the statistics of all contracts. Unlike {@link #counts}, it is cheap to call from many
   * processes, because they {@linkplain WorkStatistics#countedAt share} the counts of a large
   * store.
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
   * Finds the same jobs as a search for those that have failed since a time, at a small part of its
   * cost.
   *
   * @param since the start of the period
   * @param limit the maximum number of jobs, from 1 to 1,000
   * @return the failed jobs of all contracts
   */
  RecentFailures failures(Instant since, int limit);

  /**
   * Like {@link #failures(Instant, int)}, for one contract.
   *
   * @param since the start of the period
   * @param contract the contract name
   * @param limit the maximum number of jobs, from 1 to 1,000
   * @return its failed jobs
   */
  RecentFailures failures(Instant since, String contract, int limit);

  /**
   * Reads a job again, with its attempts, outcomes and history.
   *
   * @param job a job from {@link WorkOperator#find} or {@link WorkOperator#list}
   * @return the current state of the job, which may be newer than {@code job}
   * @throws FenceException {@link Problem#WORK_NOT_FOUND} if retention or erasure has since removed
   *     the job and its key
   */
  WorkDetails details(WorkView job);

  /**
   * Like {@link #details}, for a job that has not been read yet.
   *
   * @param id the job's ID or provider key
   * @return the job's current state, or empty if there is no such job
   */
  Optional<WorkDetails> findDetails(UUID id);

  /**
   * Reads the chain of a job that was replaced, or is a replacement.
   *
   * @param job any job of the chain
   * @return empty if the job is in no chain
   */
  Optional<ChainView> chain(WorkView job);

  /**
   * Decides what an operator should do about a job. It suggests a retry only if a {@linkplain
   * WorkOperator#dryRun dry run} accepts one.
   *
   * @param job the job
   * @return the step, or empty if there is nothing to do
   */
  Optional<NextStep> nextStep(WorkView job);

  /**
   * Lists the unfinished jobs that have an ordering key, in the order in which they run. The first
   * one blocks the others.
   *
   * @param scope the scope of the jobs
   * @param orderingKey their {@linkplain WorkView#orderingKey ordering key}
   * @param limit the maximum number of jobs, from 1 to 1,000
   * @return the first jobs
   */
  List<WorkView> listInOrder(String scope, String orderingKey, int limit);

  /**
   * Loads the payload, result, headers, description and labels of a job.
   *
   * @param job a job from {@link WorkOperator#find} or {@link WorkOperator#list}
   * @return the content, or empty if the job has been purged
   */
  Optional<WorkContent> content(WorkView job);

  /**
   * Loads the descriptions of listed jobs. They are application data, so show them only to users
   * who may read the jobs' {@link #content}.
   *
   * @param jobs jobs from {@link WorkOperator#list}
   * @return the descriptions by job ID; a job without one, or a purged job, has no entry
   */
  Map<UUID, String> descriptions(List<WorkView> jobs);

  /** {@return the queries that count and list the open conflicts by group} */
  ConflictGroups conflictGroups();

  /**
   * Lists the changes that all calls with a command ID have made. That tells whether a call without
   * an answer was applied, and how far an interrupted one got.
   *
   * @param commandId the {@linkplain AuditInfo#commandId(String) command ID}
   * @param scopes the scopes to search, besides the commands that concern the whole store
   * @return the records, oldest first
   */
  List<RecordedCommand> commands(String commandId, Set<String> scopes);

  /**
   * Lists the commands that have changed a job.
   *
   * @param job a job from {@link WorkOperator#find} or {@link WorkOperator#list}
   * @return the records, oldest first
   */
  List<RecordedCommand> commands(WorkView job);

  /**
   * Supplies the history of a period: the events of all jobs, operator commands, foreign
   * operations, epoch rotations and failovers. The events of the store come first, and then those
   * of each scope. The events of one job are consecutive and in the order in which they occurred.
   *
   * <p>The export scans the timestamps of all jobs, in short transactions, and holds one page in
   * memory. Choose a period that has ended, and export it before retention removes its jobs.
   *
   * @param from the start of the period by the database clock, inclusive
   * @param to the end of the period, exclusive
   * @param consumer receives each entry on the calling thread; if it throws, the export ends
   * @throws FenceException {@link Problem#INVALID_REQUEST} unless the period ends after its start
   */
  void exportHistory(Instant from, Instant to, Consumer<AuditEntry> consumer);

  /**
   * Like {@link #exportHistory(Instant, Instant, Consumer)}, but omits the events of the store and
   * of other scopes.
   *
   * @param scope the scope
   * @param from the start of the period by the database clock, inclusive
   * @param to the end of the period, exclusive
   * @param consumer receives each entry on the calling thread
   * @throws FenceException {@link Problem#INVALID_REQUEST} unless the period ends after its start,
   *     {@link Problem#SCOPE_NOT_FOUND} if the scope does not exist
   */
  void exportHistory(String scope, Instant from, Instant to, Consumer<AuditEntry> consumer);

  /**
   * Says for how many jobs a cancellation came too late: those that have had their effect, or may
   * still have it. Call it after the cancellation.
   *
   * @param canceled the jobs, whose revisions are ignored
   * @return English sentences for display, or empty if none of the jobs can have had its effect
   */
  Optional<String> lateCancellation(List<WorkRevision> canceled);

  /** {@return all scopes, ordered by name} */
  List<ScopeView> scopes();

  /**
   * {@return whether the store has more than one scope} Unlike {@link #scopes}, it reads only two.
   */
  boolean hasSeveralScopes();
}
