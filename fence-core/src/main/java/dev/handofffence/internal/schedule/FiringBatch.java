package dev.handofffence.internal.schedule;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.handofffence.EnqueueResult;
import dev.handofffence.internal.enqueue.NewWork;
import dev.handofffence.internal.enqueue.QueueContext;
import dev.handofffence.internal.jobs.JobKey;
import dev.handofffence.internal.jobs.Jobs;
import dev.handofffence.internal.lifecycle.Cause;
import dev.handofffence.internal.schedule.AdvanceSql.Advance;
import dev.handofffence.internal.schedule.AdvanceSql.LastJob;
import dev.handofffence.internal.schedule.EarlierJobsSql.EarlierJob;
import dev.handofffence.internal.schedule.EarlierJobsSql.EarlierJobs;
import dev.handofffence.internal.schedule.PreparedFiring.Run;
import dev.handofffence.internal.store.ProviderKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Enqueues the jobs of several locked schedules of one scope, and advances the schedules. This
 * normally takes three round trips, however many there are. Not thread-safe.
 */
final class FiringBatch {
  private final QueueContext context;
  private final Connection transaction;
  private final List<PreparedFiring> firings = new ArrayList<>();
  private final List<Run> runs = new ArrayList<>();

  /**
   * A job that is about to be enqueued.
   *
   * @param repetition null unless a failover may have lost an earlier job for the same run
   */
  private record NewJob(NewWork job, Cause.@Nullable Planned repetition) {}

  FiringBatch(QueueContext context, Connection transaction) {
    this.context = context;
    this.transaction = transaction;
  }

  void add(PreparedFiring firing) {
    firings.add(firing);
    runs.addAll(firing.runs());
  }

  int jobCount() {
    return runs.size();
  }

  /** Writes all firings. After a failure, the caller must roll back. */
  void write() throws SQLException {
    if (firings.isEmpty()) {
      return;
    }
    long scopeKey = firings.get(0).schedule().scopeKey();
    EarlierJobs earlier = EarlierJobsSql.find(transaction, scopeKey, runs);
    Map<String, NewJob> newJobs = new LinkedHashMap<>();
    for (PreparedFiring firing : firings) {
      for (Run run : firing.runs()) {
        if (!earlier.byKey().containsKey(run.jobKey())) {
          newJobs.putIfAbsent(run.jobKey(), newJob(firing.schedule(), run, earlier.lostUntil()));
        }
      }
    }
    Map<String, UUID> jobIds = enqueue(List.copyOf(newJobs.values()));
    earlier.byKey().forEach((key, job) -> jobIds.put(key, job.id()));
    List<Advance> advances = firings.stream().map(each -> advance(each, earlier, jobIds)).toList();
    AdvanceSql.write(transaction, scopeKey, advances);
    for (Advance advance : advances) {
      if (advance.warning() != null) {
        RunWarning.log(advance.firing().schedule(), advance.warning());
      }
    }
  }

  private NewJob newJob(StoredSchedule schedule, Run run, @Nullable Instant lostUntil) {
    // Failovers have the database's time. The test kit may have advanced the schedule's clock.
    Instant earliestSend = run.earliestSend().minus(schedule.clockOffset());
    Cause.Planned repetition =
        lostUntil == null || lostUntil.isBefore(earliestSend)
            ? null
            : new Cause.Planned(earliestSend, run.lostJobMayDiffer());
    // Normally, the job gets the same provider key as a lost job for this run, so that the provider
    // can recognize a repetition. If the lost job may have been a different request, this one keeps
    // the key of its own payload. No answer or webhook about the lost job then counts for it.
    return new NewJob(
        repetition != null && repetition.keyMayDiffer()
            ? run.job()
            : run.job().withProviderKey(providerKeyOfRun(schedule, run.job())),
        repetition);
  }

  /**
   * Returns a run's provider key. Suppose that the payload is changed, a run is sent, and a restore
   * loses both. The repeated run then has the old payload, but must have the same key. So the key
   * is derived from the schedule's first payload instead of its current one. A new schedule that
   * only reuses a lost name has another first payload, and gets other keys.
   */
  private UUID providerKeyOfRun(StoredSchedule schedule, NewWork job) {
    byte[] seed = schedule.keySeed().toString().getBytes(UTF_8);
    return ProviderKey.of(
        context.store().storeId(), job.scope(), schedule.contract(), job.request().key(), seed);
  }

  /** Enqueues jobs, gives each repetition a loss, and returns the jobs' IDs by their keys. */
  private Map<String, UUID> enqueue(List<NewJob> jobs) throws SQLException {
    List<EnqueueResult> results =
        context.enqueuer().enqueue(transaction, jobs.stream().map(NewJob::job).toList());
    Map<String, UUID> ids = new HashMap<>();
    for (int i = 0; i < jobs.size(); i++) {
      NewWork job = jobs.get(i).job();
      Cause.Planned repetition = jobs.get(i).repetition();
      ids.put(job.request().key(), results.get(i).workId());
      if (repetition != null && !results.get(i).isDuplicate()) {
        JobKey key = JobKey.of(job.scopeKey(), job.id());
        Jobs.apply(transaction, Jobs.lock(transaction, key).orElseThrow(), repetition);
      }
    }
    return ids;
  }

  /** A run that already had a job counts as fired, and that job can become the last one. */
  private static Advance advance(
      PreparedFiring firing, EarlierJobs earlier, Map<String, UUID> jobIds) {
    String warning = firing.warning();
    LastJob last = null;
    for (Run run : firing.runs()) {
      last = new LastJob(Objects.requireNonNull(jobIds.get(run.jobKey())), run.planned());
      EarlierJob job = earlier.byKey().get(run.jobKey());
      if (job != null && !job.contract().equals(firing.schedule().contract())) {
        warning =
            "the run %s was not repeated, because it already has a job of contract %s"
                .formatted(run.planned().label(), job.contract());
      }
    }
    return new Advance(firing, last, warning);
  }
}
