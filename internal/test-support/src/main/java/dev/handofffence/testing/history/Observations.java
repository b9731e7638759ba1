package dev.handofffence.testing.history;

import dev.handofffence.testing.history.Fact.Canceled;
import dev.handofffence.testing.history.Fact.Effect;
import dev.handofffence.testing.history.Fact.Enqueued;
import dev.handofffence.testing.history.Fact.Invocation;
import dev.handofffence.testing.history.Fact.Quiescent;
import dev.handofffence.testing.history.Fact.Reconciliation;
import dev.handofffence.testing.history.Fact.Restored;
import java.time.Duration;
import java.time.Instant;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Collects what a test observes outside the database, such as the provider's effects and the
 * results of enqueue calls. {@link HistoryChecker} compares these observations with the store.
 *
 * <p>The observations are kept in the test's memory, so they survive server crashes, rollbacks and
 * restores. This class is thread-safe.
 */
public final class Observations {

  /** An observation about a job or, if {@code work} is null, about the store. */
  record Entry(@Nullable UUID work, Fact fact) {}

  private final Queue<Entry> entries = new ConcurrentLinkedQueue<>();

  /** Creates an instance with no observations. */
  public Observations() {}

  /**
   * Records that an enqueue call returned successfully.
   *
   * @param key a string that identifies the request; repeated requests must use the same string
   * @param work the returned job ID
   * @param delay the requested delay
   * @param deadline the requested deadline
   */
  public void enqueued(String key, UUID work, Duration delay, @Nullable Instant deadline) {
    write(work, now -> new Enqueued(now, work, key, delay, deadline));
  }

  /**
   * Records the commit order of two jobs with the same scope and ordering key. Neither may be
   * retried after it has finished.
   *
   * @param work the job that was committed later
   * @param earlier the other job
   */
  public void committedAfter(UUID work, UUID earlier) {
    write(work, now -> new Fact.CommittedAfter(now, earlier));
  }

  /**
   * Records that the store confirmed the cancellation of a job.
   *
   * @param work the job ID
   */
  public void canceled(UUID work) {
    write(work, Canceled::new);
  }

  /**
   * Records an executor invocation.
   *
   * @param work the job ID
   * @param worker the worker that runs it
   * @param attempt the number of the attempt
   * @param hasPermit whether another session can see a permit of this worker for this attempt
   * @return the time of the observation
   */
  public Instant invoked(UUID work, UUID worker, int attempt, boolean hasPermit) {
    return write(work, now -> new Invocation(now, worker, attempt, hasPermit));
  }

  /**
   * Records an effect at the provider.
   *
   * @param work the job ID
   * @param worker the worker ID
   * @param attempt the attempt number
   * @param key the provider key that the executor sent
   * @param responseSent whether the provider's response might reach the executor
   * @param startedAt when the executor started
   */
  public void effect(
      UUID work, UUID worker, int attempt, UUID key, boolean responseSent, Instant startedAt) {
    write(work, now -> new Effect(now, worker, attempt, key, responseSent, startedAt));
  }

  /**
   * Records a reconciler call.
   *
   * @param work the job ID
   */
  public void reconciled(UUID work) {
    write(work, Reconciliation::new);
  }

  /**
   * Records that the test wrongly resolved a job as ruled out.
   *
   * @param work the job ID
   */
  public void wronglyResolved(UUID work) {
    write(work, Fact.WrongResolution::new);
  }

  /**
   * Records that the database was restored from a backup.
   *
   * @param backupTime the time of the backup
   */
  public void restored(Instant backupTime) {
    write(null, now -> new Restored(now, backupTime));
  }

  /** Records that a worker of the previous release has ended a permit. */
  public void endedByPreviousRelease(UUID work, int generation) {
    write(work, now -> new Fact.PreviousRelease(now, generation));
  }

  /** Records that healthy workers and operators have had enough time to finish every job. */
  public void markQuiescent() {
    write(null, Quiescent::new);
  }

  private Instant write(@Nullable UUID work, Function<Instant, Fact> fact) {
    Instant now = Instant.now();
    entries.add(new Entry(work, fact.apply(now)));
    return now;
  }

  Iterable<Entry> entries() {
    return entries;
  }
}
