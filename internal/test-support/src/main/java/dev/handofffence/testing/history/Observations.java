package dev.handofffence.testing.history;

import dev.handofffence.testing.history.Fact.AtRest;
import dev.handofffence.testing.history.Fact.Canceled;
import dev.handofffence.testing.history.Fact.Effect;
import dev.handofffence.testing.history.Fact.Enqueued;
import dev.handofffence.testing.history.Fact.Invocation;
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
 * Effects of the provider, and answers to callers. It is kept outside the database, so that no
 * crash, rollback or restore of the server reaches it. Thread-safe.
 */
public final class Observations {

  /**
   * An entry.
   *
   * @param work the Work that it is about; null when it is about the whole store
   */
  record Entry(@Nullable UUID work, Fact fact) {}

  private final Queue<Entry> entries = new ConcurrentLinkedQueue<>();

  /** Makes an empty book. */
  public Observations() {}

  /**
   * The application was told that its command is accepted, now or earlier.
   *
   * @param command scope and command id
   * @param work the Work that the answer names
   * @param delay the delay that was asked for
   * @param deadline the deadline that was asked for
   */
  public void enqueued(String command, UUID work, Duration delay, @Nullable Instant deadline) {
    write(work, now -> new Enqueued(now, work, command, delay, deadline));
  }

  /**
   * An operator or the application was told that a Work is canceled.
   *
   * @param work the Work
   */
  public void canceled(UUID work) {
    write(work, Canceled::new);
  }

  /**
   * An executor began.
   *
   * @param work its Work
   * @param worker the worker that runs it
   * @param attempt the number of the attempt
   * @param isPermitted whether another session can see a permit of this worker for this attempt
   * @return the moment of the entry
   */
  public Instant invoked(UUID work, UUID worker, int attempt, boolean isPermitted) {
    return write(work, now -> new Invocation(now, worker, attempt, isPermitted));
  }

  /**
   * The provider did what an executor asked for.
   *
   * @param work the Work of the executor
   * @param worker the worker that runs it
   * @param attempt the number of the attempt
   * @param key the idempotency key that came with the call
   * @param isAnswered whether the executor may hear of it
   * @param begunAt when the executor began
   */
  public void effect(
      UUID work, UUID worker, int attempt, UUID key, boolean isAnswered, Instant begunAt) {
    write(work, now -> new Effect(now, worker, attempt, key, isAnswered, begunAt));
  }

  /**
   * A reconciler was asked.
   *
   * @param work about this Work
   */
  public void reconciled(UUID work) {
    write(work, Reconciliation::new);
  }

  /**
   * The store was restored.
   *
   * @param stateOf the moment whose state it has again
   */
  public void restored(Instant stateOf) {
    write(null, now -> new Restored(now, stateOf));
  }

  /** Healthy workers and operators had the time to bring every Work to its end. */
  public void atRest() {
    write(null, AtRest::new);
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
