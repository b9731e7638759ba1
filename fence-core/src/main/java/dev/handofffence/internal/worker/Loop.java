package dev.handofffence.internal.worker;

import dev.handofffence.Problem;
import dev.handofffence.internal.log.OutageLog;
import dev.handofffence.internal.thread.Backoff;
import dev.handofffence.internal.thread.Threads;
import dev.handofffence.internal.thread.WakeSignal;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats a step on a thread of its own until it is stopped. It outlives whatever the step throws,
 * an {@link OutOfMemoryError} too, and knows how it stands: a worker takes nothing while one of its
 * loops fails or has ended. Thread-safe.
 */
final class Loop {

  private static final Logger LOG = LoggerFactory.getLogger(Loop.class);

  private static final long WITHOUT_MEMORY_NANOS = Duration.ofMillis(100).toNanos();

  private static final HealthIssue UNNAMED =
      new HealthIssue(Problem.STORE_UNAVAILABLE, "a failure that could not be described");

  /** While a step runs: a caller that needs the next step by some time has to ring. */
  private static final long DURING_A_STEP = Duration.ofDays(365).toNanos();

  private final String name;
  private final Step step;
  private final Runnable atEnd;
  private final OutageLog outage;
  private final WakeSignal doorbell = new WakeSignal();
  private final Backoff failing =
      new Backoff(Duration.ofMillis(50), Duration.ofSeconds(1), new SplittableRandom());

  private volatile @Nullable Thread thread;
  private volatile @Nullable HealthIssue issue;
  private volatile boolean stopped;
  private volatile boolean pausing = true;
  private volatile long steppedAt;
  private volatile long looksAt;

  /** Does one thing and returns; never called by two threads at a time. */
  @FunctionalInterface
  interface Step {

    /** Returns how many nanoseconds to pause before the next step. */
    long run() throws Exception;
  }

  /**
   * Starts nothing yet.
   *
   * @param name of the thread
   * @param subject what fails when the step does, as the beginning of a sentence
   * @param atEnd runs last on the thread: gives connections back
   */
  Loop(String name, String subject, Step step, Runnable atEnd) {
    this.name = name;
    this.step = step;
    this.atEnd = atEnd;
    this.outage = new OutageLog(LOG, subject);
    this.looksAt = System.nanoTime() + DURING_A_STEP;
  }

  /** Starts the thread, once. */
  void start() {
    start(task -> Threads.start(name, task));
  }

  void start(Function<Runnable, Thread> starter) {
    if (thread == null) {
      steppedAt = System.nanoTime();
      thread = starter.apply(this::run);
    }
  }

  /** Ends the pause in progress, or the next one. */
  void wake() {
    doorbell.signal();
  }

  /** Wakes the thread unless it begins its next step by then anyway. */
  void wakeBy(long nanoTime) {
    if (nanoTime - looksAt < 0) {
      wake();
    }
  }

  /** Ends the loop after the step in progress. */
  void stop() {
    stopped = true;
    wake();
  }

  /** Waits for the end of the thread; returns whether it has come. */
  boolean join(Duration most) {
    Thread started = thread;
    return started == null || Threads.join(started, most);
  }

  /** Returns why the last step failed; null when it did not. */
  @Nullable HealthIssue issue() {
    return issue;
  }

  /** Whether its last step succeeded and the thread lives. */
  boolean isSound() {
    return issue == null && !hasDied();
  }

  /** Whether the thread has ended although no one stopped it. */
  boolean hasDied() {
    Thread started = thread;
    return started != null && !started.isAlive() && !stopped;
  }

  /** Returns how long the step in progress has taken; zero between two steps. */
  long nanosInStep() {
    return pausing ? 0 : System.nanoTime() - steppedAt;
  }

  String name() {
    return name;
  }

  private void run() {
    pausing = false;
    try {
      while (!stopped) {
        pause(step());
      }
    } finally {
      pausing = true; // a loop that was stopped is neither slow nor in trouble
      if (stopped) {
        issue = null;
      } else {
        LOG.error("The thread {} has ended; this worker takes no more Work", name);
      }
      atEnd.run();
    }
  }

  private void pause(long nanos) {
    looksAt = System.nanoTime() + nanos;
    pausing = true;
    doorbell.await(nanos);
    steppedAt = System.nanoTime();
    looksAt = steppedAt + DURING_A_STEP;
    pausing = false;
  }

  private long step() {
    try {
      long pause = step.run();
      if (issue != null) {
        issue = null;
        failing.reset();
        outage.succeeded();
      }
      return pause;
    } catch (Throwable e) { // of the database, a driver, a pool, the JVM, or a mistake of ours
      return failed(e);
    }
  }

  /** Without memory even the words for it may be missing: the thread goes on all the same. */
  private long failed(Throwable failure) {
    try {
      HealthIssue observed = HealthIssue.of(failure);
      issue = observed;
      outage.failed(observed.text());
      return failing.next();
    } catch (Throwable again) {
      issue = UNNAMED;
      return WITHOUT_MEMORY_NANOS;
    }
  }
}
