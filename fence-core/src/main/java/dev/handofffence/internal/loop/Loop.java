package dev.handofffence.internal.loop;

import dev.handofffence.Problem;
import dev.handofffence.internal.jdbc.FailureKind;
import dev.handofffence.internal.jdbc.UnusableStoreException;
import dev.handofffence.internal.log.ApplicationError;
import dev.handofffence.internal.log.OutageLog;
import dev.handofffence.internal.thread.Backoff;
import dev.handofffence.internal.thread.Threads;
import dev.handofffence.internal.thread.WakeSignal;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats a task on a dedicated thread until stopped. Survives any throwable, including {@link
 * OutOfMemoryError}, and exposes its last failure for health checks. Thread-safe.
 */
public final class Loop {

  private static final Logger LOG = LoggerFactory.getLogger(Loop.class);

  /** How long a thread waits before it checks again whether it can continue. */
  public static final long RECHECK_NANOS = Duration.ofMillis(100).toNanos();

  private static final HealthIssue UNKNOWN_FAILURE =
      new HealthIssue(Problem.STORE_UNAVAILABLE, "a failure that could not be described");

  private static final HealthIssue RETIRED_SESSION =
      new HealthIssue(Problem.STORE_UNAVAILABLE, "the session has lost a privilege; reconnecting");

  /**
   * How far ahead {@link #nextRunAt} is set during an iteration, when the start of the next
   * iteration is not known yet. Any time passed to {@link #wakeBy} is then earlier than {@code
   * nextRunAt}, so the call always wakes the loop.
   */
  private static final long FAR_FUTURE_NANOS = Duration.ofDays(365).toNanos();

  private final String name;
  private final Task task;
  private final Runnable cleanup;
  private final OutageLog outageLog;
  private final WakeSignal wakeSignal = new WakeSignal();
  private final Backoff failureBackoff =
      new Backoff(Duration.ofMillis(50), Duration.ofSeconds(1), new SplittableRandom());

  private volatile @Nullable Thread thread;
  private volatile @Nullable HealthIssue issue;
  private volatile boolean stopped;
  private volatile boolean sleeping = true;
  private volatile long iterationStartedAt;
  private volatile long nextRunAt;
  private volatile long recoveredAt = System.nanoTime() - FAR_FUTURE_NANOS;

  /** Whether the last iteration succeeded. Confined to the loop's thread. */
  private boolean hasSucceeded;

  @FunctionalInterface
  public interface Task {

    /** Runs one iteration and returns the delay until the next, in nanoseconds. */
    long run() throws Exception;
  }

  /**
   * Creates a loop without starting it.
   *
   * @param name the suffix of the thread name
   * @param operation the operation to name in log messages, such as "Renewing leases"
   * @param cleanup runs on the loop's thread before it exits
   */
  public Loop(String name, String operation, Task task, Runnable cleanup) {
    this.name = name;
    this.task = task;
    this.cleanup = cleanup;
    this.outageLog = new OutageLog(LOG, operation);
    this.nextRunAt = System.nanoTime() + FAR_FUTURE_NANOS;
  }

  /** Starts the thread. Idempotent. */
  public void start() {
    start(body -> Threads.start(name, body));
  }

  void start(Function<Runnable, Thread> starter) {
    if (thread == null) {
      iterationStartedAt = System.nanoTime();
      thread = starter.apply(this::run);
    }
  }

  /**
   * Ends the delay between iterations. If an iteration is running, skips the delay that follows it.
   */
  public void wake() {
    wakeSignal.signal();
  }

  /** Ensures that an iteration starts no later than the given {@link System#nanoTime()}. */
  public void wakeBy(long nanoTime) {
    if (nanoTime - nextRunAt < 0) {
      wake();
    }
  }

  /** Stops the loop after the current iteration. */
  public void stop() {
    stopped = true;
    wake();
  }

  /** Waits for the thread to terminate. Returns false on timeout. */
  public boolean join(Duration timeout) {
    Thread started = thread;
    return started == null || Threads.join(started, timeout);
  }

  /** Returns the failure of the last iteration, or null if it succeeded. */
  public @Nullable HealthIssue issue() {
    return issue;
  }

  public static Optional<HealthIssue> firstIssue(List<Loop> loops) {
    return loops.stream().map(Loop::issue).filter(Objects::nonNull).findFirst();
  }

  public boolean isHealthy() {
    return issue == null && !hasDied();
  }

  /** Whether no iteration has failed during the given time. */
  public boolean hasSucceededFor(Duration time) {
    return issue == null && System.nanoTime() - recoveredAt > time.toNanos();
  }

  /** Whether the thread terminated unexpectedly. */
  public boolean hasDied() {
    Thread started = thread;
    return started != null && !started.isAlive() && !stopped;
  }

  /**
   * Restarts {@link #nanosInIteration}, by which health checks detect a blocked loop. A task with
   * many steps calls this between them, so that a long iteration is not taken for a blocked one.
   */
  public void markProgress() {
    iterationStartedAt = System.nanoTime();
  }

  /** Returns the duration of the current iteration, or zero between iterations. */
  public long nanosInIteration() {
    return sleeping ? 0 : System.nanoTime() - iterationStartedAt;
  }

  public String name() {
    return name;
  }

  private void run() {
    sleeping = false;
    try {
      while (!stopped) {
        sleep(iterate());
      }
    } finally {
      sleeping = true; // a stopped loop must not appear stalled
      if (stopped) {
        issue = null;
      } else {
        LOG.error(
            "The thread {} terminated unexpectedly; this worker has stopped claiming jobs", name);
      }
      cleanup.run();
    }
  }

  private void sleep(long nanos) {
    nextRunAt = System.nanoTime() + nanos;
    sleeping = true;
    wakeSignal.await(nanos);
    // The task can call the application's listeners, which may leave this thread interrupted. Clear
    // the flag, so that it does not affect the next iteration.
    Thread.interrupted();
    iterationStartedAt = System.nanoTime();
    nextRunAt = iterationStartedAt + FAR_FUTURE_NANOS;
    sleeping = false;
  }

  private long iterate() {
    try {
      long delay = task.run();
      hasSucceeded = true;
      if (issue != null) {
        recoveredAt = System.nanoTime();
        issue = null;
        failureBackoff.reset();
        outageLog.succeeded();
      }
      return delay;
    } catch (Throwable e) {
      return handleFailure(e);
    }
  }

  /**
   * Records a failure and returns the backoff in nanoseconds. Never throws, even if logging runs
   * out of memory.
   */
  private long handleFailure(Throwable failure) {
    try {
      // The last iteration succeeded, and now a privilege is missing. The session's database role
      // may have been replaced by another, as when credentials rotate. Only a new session shows
      // whether a grant is really missing, so this failure is reported as a lost connection.
      boolean mayBeRetired = hasSucceeded && FailureKind.of(failure) == FailureKind.NOT_GRANTED;
      hasSucceeded = false;
      HealthIssue newIssue = mayBeRetired ? RETIRED_SESSION : HealthIssue.of(failure);
      issue = newIssue;
      outageLog.failed(newIssue.text(), asBug(failure));
      return failureBackoff.next();
    } catch (Throwable reportingFailure) {
      issue = UNKNOWN_FAILURE;
      return RECHECK_NANOS;
    }
  }

  /**
   * Returns the error whose stack trace should be logged, or null if it is a known failure of the
   * store and therefore no bug. Omits messages, which may quote a job's data.
   */
  private static @Nullable ApplicationError asBug(Throwable failure) {
    boolean isKnown =
        failure instanceof UnusableStoreException || FailureKind.of(failure) != FailureKind.OTHER;
    return isKnown ? null : ApplicationError.of(failure, error -> null);
  }
}
