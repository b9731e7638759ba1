package dev.handofffence.internal.jobs;

import dev.handofffence.Effect;
import dev.handofffence.WorkState;
import dev.handofffence.internal.lifecycle.Cause;
import dev.handofffence.internal.lifecycle.ChainRule;
import dev.handofffence.internal.lifecycle.Change;
import dev.handofffence.internal.lifecycle.Job;
import dev.handofffence.internal.lifecycle.Transition;
import dev.handofffence.internal.log.FailureLog;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.WakeSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Reads jobs, and writes the changes that the package {@code lifecycle} decides. Other classes have
 * statements of their own, for example to enqueue or claim a job, to renew a lease, to record a
 * plain success and to schedule a lookup.
 *
 * <p>There are two ways to change a job safely. One is to {@link #lock} it, {@link #read} it and
 * {@link #write} it in one transaction. The other is to read it without a lock and then call {@link
 * #writeIfUnchanged}, which holds no lock between round trips.
 *
 * <p>The caller's transaction must hold the shared epoch lock, which keeps the epoch from being
 * rotated. It must also have checked for a failover, and made the jobs' scopes visible to row-level
 * security.
 */
public final class Jobs {
  private static final Logger LOG = LoggerFactory.getLogger(Jobs.class);

  /** A worker that crashes with a batch leaves thousands of leases. */
  private static final FailureLog RECOVERIES = new FailureLog(System::nanoTime);

  /** How many permits to read at once. Each needs up to a kilobyte of heap. */
  public static final int MAX_PERMITS = 10_000;

  private Jobs() {}

  /**
   * Splits jobs, in order, into modifiable batches of at most {@link #MAX_PERMITS} permits. A job
   * that has more is a batch of its own. {@link #read} loads all permits of a job into memory, and
   * there is one for every claim, so limiting the number of jobs would not limit the memory. Each
   * kilobyte of results counts as a permit.
   */
  public static <T> List<List<T>> batches(
      Connection connection, List<T> jobs, Function<T, JobKey> key) throws SQLException {
    List<JobKey> keys = jobs.stream().map(key).toList();
    Map<UUID, Integer> counts =
        jobs.size() <= 1
            ? Map.of()
            : JobReadSql.permitCounts(AnswerSql.query(connection, JobReadSql.COUNT_PERMITS, keys));
    List<List<T>> batches = new ArrayList<>();
    int room = 0;
    for (T job : jobs) {
      int permits = counts.getOrDefault(key.apply(job).workId(), 0);
      if (batches.isEmpty() || permits > room) {
        batches.add(new ArrayList<>());
        room = MAX_PERMITS;
      }
      batches.get(batches.size() - 1).add(job);
      room -= permits;
    }
    return batches;
  }

  /** Adds the statements that lock the jobs. They wait for open handoffs. */
  public static RoundTrip lock(RoundTrip roundTrip, List<JobKey> jobs) {
    return roundTrip.add(JobReadSql.LOCK, JobReadSql.KEYS.bind(new Binds(), jobs));
  }

  /** Adds the statements whose results {@link #found} converts, for one of the {@link #batches}. */
  public static RoundTrip read(RoundTrip roundTrip, List<JobKey> jobs) {
    return roundTrip.add(JobReadSql.READ, JobReadSql.KEYS.bind(new Binds(), jobs));
  }

  /**
   * Returns the jobs that {@link #read} has found, by ID. Omits a damaged job, so that it does not
   * fail the rest of its batch. For example, a partial copy of the store may lack a job's contract
   * row, or the job's facts may be impossible to decode.
   */
  public static Map<UUID, Job> found(Results results) {
    return JobReadSql.jobs(results);
  }

  /** Locks and reads one job. */
  public static Optional<Job> lock(Connection transaction, JobKey job) throws SQLException {
    List<JobKey> jobs = List.of(job);
    Results results = read(lock(new RoundTrip(), jobs), jobs).send(transaction);
    return found(results).values().stream().findAny();
  }

  /** Returns whether any job of a locked job's chain has had its effect. */
  public static Effect effectOfChain(Connection transaction, JobKey key) throws SQLException {
    Job job = lock(transaction, key).orElseThrow();
    while (job.row().replacedBy != null) {
      job = lock(transaction, JobKey.of(key.scopeKey(), job.row().replacedBy)).orElseThrow();
    }
    return ChainRule.effectUpTo(job);
  }

  /**
   * Returns the change that a cause, such as a webhook or an attempt's exit, makes to a job. A
   * retry delay gets a random jitter.
   */
  public static Change change(Job job, Cause cause, Change.@Nullable Audit audit) {
    return Transition.of(job, cause, audit, ThreadLocalRandom.current().nextDouble());
  }

  /** Applies a cause other than a command to a locked job. */
  public static Change apply(Connection transaction, Job job, Cause cause) throws SQLException {
    Change change = change(job, cause, null);
    write(transaction, List.of(change));
    return change;
  }

  /** Writes the changes of jobs that were locked before they were read, and wakes idle workers. */
  public static void write(Connection transaction, List<Change> changes) throws SQLException {
    writeQuietly(transaction, changes);
    changes.stream().filter(change -> !change.isEmpty()).forEach(Jobs::log);
  }

  /** Like {@link #write}, for a caller that reports the conflicts itself. */
  public static void writeQuietly(Connection transaction, List<Change> changes)
      throws SQLException {
    List<Change> writes = changes.stream().filter(change -> !change.isEmpty()).toList();
    if (!writes.isEmpty()) {
      RoundTrip roundTrip = JobSql.write(JobSql.acceptAll(new RoundTrip(), writes), writes);
      if (writes.stream().anyMatch(change -> change.row().is(WorkState.READY))) {
        roundTrip.add(Script.of(WakeSql.NOTIFY_IF_IDLE), new Binds());
      }
      roundTrip.send(transaction);
      passOn(transaction, writes);
    }
  }

  /**
   * Passes the changes of replaced jobs on to their replacements, whose changes are in turn passed
   * on when they are written. A replacement is usually locked already, unless it was added while
   * this transaction was waiting for a lock.
   */
  private static void passOn(Connection transaction, List<Change> changes) throws SQLException {
    Map<JobKey, Change> earlier = new LinkedHashMap<>();
    for (Change change : changes) {
      ChainRule.replacementOf(change)
          .ifPresent(id -> earlier.put(JobKey.of(change.job().identity().scopeKey(), id), change));
    }
    changeReplacements(
        transaction,
        List.copyOf(earlier.keySet()),
        (key, job) -> ChainRule.passOn(Objects.requireNonNull(earlier.get(key)), job));
  }

  /** Locks and reads replacements, and tells each of them what has become of its earlier jobs. */
  public static void changeReplacements(
      Connection transaction,
      List<JobKey> replacements,
      BiFunction<JobKey, Job, Optional<Cause.EarlierJob>> news)
      throws SQLException {
    for (List<JobKey> keys : batches(transaction, replacements, key -> key)) {
      List<Change> changes = new ArrayList<>();
      for (Job job : found(read(lock(new RoundTrip(), keys), keys).send(transaction)).values()) {
        news.apply(JobKey.of(job.identity().scopeKey(), job.id()), job)
            .ifPresent(cause -> changes.add(change(job, cause, ChainRule.audit(cause))));
      }
      write(transaction, changes);
    }
  }

  /**
   * Adds the statements that write the changes of unfinished jobs. They skip a job that is locked
   * or differs from what was read. Pass the results to {@link #written}.
   */
  public static RoundTrip writeIfUnchanged(
      RoundTrip roundTrip, StoreIdentity store, List<Change> changes) {
    return changes.isEmpty()
        ? roundTrip
        : JobSql.write(JobSql.acceptUnchanged(roundTrip, store, changes), changes);
  }

  /** Returns the changes that {@link #writeIfUnchanged} has written. */
  public static List<Change> written(Results results, List<Change> changes) {
    Set<UUID> accepted = changes.isEmpty() ? Set.of() : JobSql.accepted(results);
    List<Change> written =
        changes.stream().filter(change -> accepted.contains(change.workId())).toList();
    written.forEach(Jobs::log);
    return written;
  }

  private static void log(Change change) {
    if (change.recoversLease()) {
      UUID worker = change.job().row().leaseOwner;
      RECOVERIES.log(
          LOG,
          Level.WARN,
          "worker " + worker,
          "Job %s was recovered from worker %s, whose lease had expired (lost leases: %d)"
              .formatted(change.workId(), worker, change.row().lostLeases));
    }
    for (Change.Conflict conflict : change.conflicts()) {
      LOG.error(
          "Job {} has conflicting evidence ({}). Run `fence conflicts list`.",
          change.workId(),
          conflict.kind());
    }
  }
}
