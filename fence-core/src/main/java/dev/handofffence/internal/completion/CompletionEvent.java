package dev.handofffence.internal.completion;

import dev.handofffence.Effect;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkState;
import dev.handofffence.internal.claim.AttemptOutcome;
import dev.handofffence.internal.claim.Backlog;
import dev.handofffence.internal.claim.ClaimedWork;
import dev.handofffence.internal.claim.ContractRow;
import dev.handofffence.internal.claim.RecordedOutcomes.ClaimedEvent;
import dev.handofffence.internal.log.JobEvent;
import dev.handofffence.internal.store.StoreCipher;
import dev.handofffence.internal.store.StoredValues;
import dev.handofffence.internal.store.StoredWork;
import dev.handofffence.internal.store.WorkReader;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A completion event is the stored record that a job's completion callback is due. This is one that
 * the worker has claimed in order to run the callback.
 *
 * @param call describes the call of the callback. Its attempt number counts the event's claims.
 * @param revision the revision at which the job finished
 * @param jobVersion a value that shows whether the job has changed since the claim. It concatenates
 *     the final state and the revision in the job's {@code work} row with the database server's
 *     start time. That time is included because, after a failover, the job can finish again with
 *     the same revision and another result.
 * @param job null if the event must be deleted without a callback, because the job has finished
 *     again
 * @param batchLimit the size of the largest batch that the event may join. It is lowered when a
 *     batch fails, to isolate the job that causes the failure, and is 1 for an event that has been
 *     claimed before.
 * @param queuedAt {@link System#nanoTime()} when the event began to wait for its turn to run
 */
record CompletionEvent(
    EventBacklog backlog,
    JobEvent call,
    int revision,
    String jobVersion,
    @Nullable Snapshot job,
    int batchLimit,
    long queuedAt) {

  /** The maximum number of jobs in one call of a batch callback. */
  static final int MAX_BATCH_SIZE = 64;

  /**
   * The events of a {@link Backlog} whose jobs have the same contract row. Events are claimed per
   * such group.
   */
  record EventBacklog(String contract, long contractKey, long scopeKey) {
    Backlog ofJobs() {
      return new Backlog(contract, scopeKey);
    }
  }

  /**
   * The maximum number of events to claim from a backlog.
   *
   * @param includesOld false to search only the events that became due in the last ten seconds. A
   *     search from the start of the index on the due time is slower, because it must skip the
   *     entries of deleted events that vacuum has not removed yet.
   */
  record Quota(EventBacklog backlog, int limit, boolean includesOld) {}

  /** A finished job that has not been decoded yet. */
  interface Snapshot {
    <P, R> Work<P, R> decode(WorkContract<P, R> contract);

    /**
     * Whether the stored effect may be out of date, because a failover has happened since the job
     * was last updated.
     */
    default boolean needsReview() {
      return false;
    }

    /**
     * Whether the event's previous claim has led to neither a commit nor an error, as after a
     * crash.
     */
    default boolean followsUnfinishedCall() {
      return false;
    }
  }

  /**
   * Creates the event of a job whose first claim has just succeeded, without reading the job. Such
   * a success writes neither a final state nor a revision to the {@code work} row, so the job's
   * version is only the server's start time.
   */
  static CompletionEvent ofSuccess(
      AttemptOutcome outcome, ContractRow row, ClaimedEvent claimed, StoreCipher cipher) {
    ClaimedWork work = outcome.work();
    StoredValues values =
        new StoredValues(
            cipher,
            work.claim().scopeKey(),
            row.name(),
            work.key(),
            work.providerKey(),
            work.payload(),
            outcome.result());
    var identity =
        new StoredWork.Identity(
            work.claim().workId(),
            work.providerKey(),
            work.claim().scope(),
            work.key(),
            work.headers());
    var status =
        StoredWork.Status.of(
            WorkState.SUCCEEDED, Effect.YES, work.claim().attempt(), outcome.reference());
    Snapshot job =
        new Snapshot() {
          @Override
          public <P, R> Work<P, R> decode(WorkContract<P, R> contract) {
            return new StoredWork<>(
                identity,
                status,
                () ->
                    WorkReader.payload(
                        contract, row.version(), row.payloadFormat(), values.openPayload()),
                () -> WorkReader.result(contract, row.version(), row.resultFormat(), values));
          }
        };
    return new CompletionEvent(
        new EventBacklog(row.name(), row.key(), work.claim().scopeKey()),
        JobEvent.of(row.name(), work.claim().scope(), work.claim().workId(), 1, work.headers()),
        claimed.revision(),
        claimed.serverStart(), // jobVersion
        job,
        MAX_BATCH_SIZE,
        System.nanoTime());
  }

  UUID workId() {
    return call.workId();
  }

  boolean needsReview() {
    return job != null && job.needsReview();
  }

  boolean followsUnfinishedCall() {
    return job != null && job.followsUnfinishedCall();
  }

  /** Returns this event for another turn in the queue. */
  CompletionEvent requeued(int newBatchLimit) {
    return new CompletionEvent(
        backlog, call, revision, jobVersion, job, newBatchLimit, System.nanoTime());
  }
}
