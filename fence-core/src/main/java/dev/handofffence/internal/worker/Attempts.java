package dev.handofffence.internal.worker;

import dev.handofffence.internal.dispatch.Exit;
import dev.handofffence.internal.log.Failures;
import dev.handofffence.internal.thread.Threads;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assigns attempts to executor slots. Attempts can be prefetched and wait briefly for a slot.
 * Thread-safe.
 */
final class Attempts {

  private static final Logger LOG = LoggerFactory.getLogger(Attempts.class);

  private static final int MAX_PREFETCH_PER_SLOT = 10;

  /**
   * A prefetched claim is released after this time or a tenth of its lease, whichever is shorter.
   */
  private static final long MAX_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** The worker prefetches as many attempts as it expects to start within this time. */
  private static final long PREFETCH_WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /**
   * The minimum number of expected starts per window for prefetching slow attempts. Below it, slots
   * become free too irregularly.
   */
  private static final int MIN_STEADY_STARTS = 8;

  private static final int COOLDOWN_PER_SLOT = 5;

  private static final int SMOOTHING_DIVISOR = 8;

  private final int slots;
  private final Executor executor;
  private final Map<UUID, Attempt> current = new ConcurrentHashMap<>();
  private final ArrayDeque<Attempt> waiting = new ArrayDeque<>();

  /** The number of reserved or occupied slots. */
  private int usedSlots;

  /** The exponential moving average of the attempt duration. */
  private long meanNanos = MAX_WAIT_NANOS;

  /** The number of attempts that must finish before slow attempts are prefetched. */
  private int cooldown;

  Attempts(int slots, Executor executor) {
    this.cooldown = slots;
    this.slots = slots;
    this.executor = executor;
  }

  int slots() {
    return slots;
  }

  /** Returns a live view of the unfinished attempts. */
  Collection<Attempt> current() {
    return current.values();
  }

  boolean has(UUID work) {
    return current.containsKey(work);
  }

  /** Returns the attempts that still occupy a slot after losing their lease. */
  List<Attempt> stuck() {
    long now = System.nanoTime();
    return current.values().stream().filter(a -> a.isRunning() && !a.hasLease(now)).toList();
  }

  /**
   * Whether every slot is occupied by an attempt whose lease expired more than {@code nanos} ago.
   */
  boolean areAllStuck(long nanos) {
    long now = System.nanoTime();
    return stuck().stream().filter(a -> now - a.leaseEndsAt() > nanos).count() >= slots;
  }

  String describe(List<Attempt> stuck) {
    Map<String, Long> contracts =
        stuck.stream()
            .collect(
                Collectors.groupingBy(
                    a -> a.contract().definition().toString(),
                    TreeMap::new,
                    Collectors.counting()));
    return stuck.size() + " of " + slots + " slots are stuck, by contract: " + contracts;
  }

  /** Adds an attempt. Returns false if an earlier attempt of the job is unfinished. */
  boolean add(Attempt attempt) {
    return current.putIfAbsent(attempt.workId(), attempt) == null;
  }

  void remove(Attempt attempt) {
    current.remove(attempt.workId(), attempt);
  }

  /** Reserves up to {@code max} free slots and returns their number. */
  synchronized int reserve(int max) {
    int reserved = Math.min(max, slots - usedSlots);
    usedSlots += reserved;
    return reserved;
  }

  /** Returns how many more attempts can be prefetched. */
  synchronized int prefetchCapacity() {
    return Math.max(0, maxWaiting() - waiting.size());
  }

  /**
   * Waits for capacity or the timeout. May return spuriously.
   *
   * @param needsSlot true if the next attempts cannot be prefetched
   */
  synchronized void awaitCapacity(boolean needsSlot, long nanos) {
    if (usedSlots >= slots && (needsSlot || !shouldPrefetch())) {
      Threads.awaitUninterruptibly(this, nanos);
    }
  }

  /**
   * Waits until all slots are free or the timeout elapses. Short attempts finish together, so the
   * next claim can fill all slots with one commit.
   */
  synchronized void awaitAllSlots(long nanos) {
    long deadline = System.nanoTime() + nanos;
    for (long remaining = nanos;
        usedSlots > 0 && remaining > 0;
        remaining = deadline - System.nanoTime()) {
      Threads.awaitUninterruptibly(this, remaining);
    }
  }

  /**
   * Starts attempts in the reserved slots and queues the rest.
   *
   * @param reserved the result of {@link #reserve}
   */
  void start(List<Attempt> claimed, int reserved) {
    int startCount = Math.min(reserved, claimed.size());
    synchronized (this) {
      usedSlots -= reserved - startCount;
      waiting.addAll(claimed.subList(startCount, claimed.size()));
    }
    claimed.subList(0, startCount).forEach(this::execute);
    startWaiting();
  }

  synchronized boolean hasPrefetched() {
    return !waiting.isEmpty();
  }

  /** Releases prefetched claims that have waited too long for a slot. */
  synchronized void releaseOverdue() {
    long now = System.nanoTime();
    for (Attempt first = waiting.peek();
        first != null && hasWaitedTooLong(first, now);
        first = waiting.peek()) {
      release(waiting.remove());
      meanNanos = Math.max(meanNanos, MAX_WAIT_NANOS); // suspends prefetching
      cooldown = COOLDOWN_PER_SLOT * slots;
    }
  }

  /** Releases the prefetched claims of an engine that is stopping. */
  synchronized void releasePrefetched(Engine engine) {
    waiting.stream().filter(a -> a.engine() == engine).forEach(Attempts::release);
    waiting.removeIf(a -> a.engine() == engine);
  }

  private static void release(Attempt attempt) {
    attempt.setOutcome(Exit.CLAIM_RELEASED, "no_free_slot", null);
    attempt.engine().ended(attempt);
  }

  private static boolean hasWaitedTooLong(Attempt attempt, long now) {
    long maxWaitNanos =
        Math.min(MAX_WAIT_NANOS, attempt.contractRow().leaseDuration().toNanos() / 10);
    return attempt.nanosSinceClaim(now) > maxWaitNanos;
  }

  private int maxWaiting() {
    int expected =
        (int) (slots * Math.min(MAX_PREFETCH_PER_SLOT, (double) PREFETCH_WINDOW_NANOS / meanNanos));
    return expected >= slots || (expected >= MIN_STEADY_STARTS && cooldown == 0) ? expected : 0;
  }

  /** Refills only when the buffer is half empty, so that claims are batched. */
  private boolean shouldPrefetch() {
    return maxWaiting() > 0 && waiting.size() <= maxWaiting() / 2;
  }

  private void startWaiting() {
    for (Attempt next = nextPrefetched(); next != null; next = nextPrefetched()) {
      execute(next);
    }
  }

  private synchronized @Nullable Attempt nextPrefetched() {
    releaseOverdue();
    Attempt next = usedSlots < slots ? waiting.poll() : null;
    usedSlots += next == null ? 0 : 1;
    return next;
  }

  /** An application's thread pool can throw anything, even after it has started the task. */
  private void execute(Attempt attempt) {
    attempt.markSubmitted();
    try {
      executor.execute(() -> runInSlot(attempt));
    } catch (Throwable e) { // rejected, or thread creation failed
      if (attempt.begin()) {
        freeSlot();
        attempt.setOutcome(Exit.POSTPONED, "executor_rejected", null);
        attempt.engine().ended(attempt);
        warn(attempt, e);
      } else {
        freeWithdrawnSlot(attempt);
      }
    }
  }

  /** Logging can run out of memory, which must not prevent the remaining attempts from starting. */
  private static void warn(Attempt attempt, Throwable failure) {
    try {
      LOG.warn(
          "Job {}: the thread pool threw {}; the job is postponed",
          attempt.workId(),
          Failures.describe(failure),
          attempt.engine().context().config().redact(failure).throwable());
    } catch (Throwable loggingFailure) {
      // The job's history still records the rejection.
    }
  }

  /**
   * Releases the claim of an attempt that the thread pool has not started, so that another worker
   * can run the job. The slot stays occupied until the pool reaches the task.
   *
   * @return false if the attempt is not queued in the thread pool
   */
  boolean withdraw(Attempt attempt) {
    if (!attempt.withdraw()) {
      return false;
    }
    attempt.markLeaseLost();
    attempt.setOutcome(Exit.POSTPONED, "executor_rejected", null);
    attempt.engine().ended(attempt);
    LOG.warn(
        "Job {}: the thread pool did not start it in time; the job is postponed", attempt.workId());
    return true;
  }

  private void freeWithdrawnSlot(Attempt attempt) {
    if (attempt.acknowledgeWithdrawal()) {
      remove(attempt);
      freeSlot();
      startWaiting();
    }
  }

  /** Runs an attempt, then any prefetched attempts on the same thread. */
  private void runInSlot(Attempt first) {
    Attempt next = first.begin() ? first : null;
    if (next == null) {
      freeWithdrawnSlot(first);
    }
    while (next != null) {
      next = run(next);
    }
  }

  /** Runs an attempt and returns the next one for this thread, if any. */
  private @Nullable Attempt run(Attempt attempt) {
    long startedAt = System.nanoTime();
    attempt.setRunning(true);
    try {
      attempt.engine().invoke(attempt);
    } catch (Throwable e) {
      // Error handling itself failed. The outcome is ambiguous by default.
    }
    attempt.setRunning(false);
    attempt.engine().ended(attempt);
    return nextOnThisThread(System.nanoTime() - startedAt);
  }

  /** An interrupted thread returns to its pool instead of running another attempt. */
  private @Nullable Attempt nextOnThisThread(long elapsedNanos) {
    if (Thread.currentThread().isInterrupted()) {
      freeSlot();
      startWaiting();
      return null;
    }
    synchronized (this) {
      meanNanos += (elapsedNanos - meanNanos) / SMOOTHING_DIVISOR;
      cooldown = Math.max(0, cooldown - 1);
      usedSlots--;
      Attempt next = nextPrefetched();
      if (next == null || shouldPrefetch()) {
        notifyAll();
      }
      return next;
    }
  }

  private synchronized void freeSlot() {
    usedSlots--;
    notifyAll();
  }
}
