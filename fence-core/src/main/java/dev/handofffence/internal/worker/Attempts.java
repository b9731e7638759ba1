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
 * The attempts of one runtime that have not ended, and the places in which their executors run.
 * Attempts that may be repeated can wait a moment for a place. Thread-safe.
 */
final class Attempts {

  private static final Logger LOG = LoggerFactory.getLogger(Attempts.class);

  private static final int MOST_AHEAD_PER_PLACE = 10;

  /** An attempt that has waited longer than this, or a tenth of its lease, is handed back. */
  private static final long LONGEST_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** As many attempts wait as are likely to begin within this time. */
  private static final long AHEAD_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private static final int SHARE_OF_THE_LAST = 8;

  private final int places;
  private final Executor executor;
  private final Map<UUID, Attempt> current = new ConcurrentHashMap<>();
  private final ArrayDeque<Attempt> waiting = new ArrayDeque<>();

  /** Places that are reserved or taken. */
  private int used;

  /** How long an attempt keeps its place, as a running mean. */
  private long meanNanos = LONGEST_WAIT_NANOS;

  /**
   * Begins with free places.
   *
   * @param places how many executors may run at the same time
   * @param executor runs them
   */
  Attempts(int places, Executor executor) {
    this.places = places;
    this.executor = executor;
  }

  int places() {
    return places;
  }

  /** Returns the attempts that have not ended. */
  Collection<Attempt> current() {
    return current.values();
  }

  /** Whether an attempt of this Work has not ended in this process. */
  boolean has(UUID work) {
    return current.containsKey(work);
  }

  /** Returns the attempts whose executor still runs although the lease has ended. */
  List<Attempt> stuck() {
    long now = System.nanoTime();
    return current.values().stream().filter(a -> a.isRunning() && !a.hasLease(now)).toList();
  }

  /** Whether every place is kept by an executor whose lease ended longer ago than this. */
  boolean areAllStuck(long nanos) {
    long now = System.nanoTime();
    return stuck().stream().filter(a -> now - a.leaseEndsAt() > nanos).count() >= places;
  }

  /** Returns how many places attempts keep whose executor does not return, by contract. */
  String describe(List<Attempt> stuck) {
    Map<String, Long> contracts =
        stuck.stream()
            .collect(
                Collectors.groupingBy(
                    a -> a.contract().definition().toString(),
                    TreeMap::new,
                    Collectors.counting()));
    return stuck.size() + " of " + places + " places are lost, by contract: " + contracts;
  }

  /** Adds an attempt; false when an earlier attempt of its Work has not ended in this process. */
  boolean add(Attempt attempt) {
    return current.putIfAbsent(attempt.workId(), attempt) == null;
  }

  /** Forgets an attempt whose end is recorded, or will not be. */
  void remove(Attempt attempt) {
    current.remove(attempt.workId(), attempt);
  }

  /** Reserves free places; returns how many there were. */
  synchronized int reserve(int most) {
    int reserved = Math.min(most, places - used);
    used += reserved;
    return reserved;
  }

  /** Returns how many more attempts may wait for a place. */
  synchronized int roomAhead() {
    return Math.max(0, mostWaiting() - waiting.size());
  }

  /**
   * Returns when there may be room for more attempts, or after this time.
   *
   * @param needsPlace whether the next attempts must not wait for a place
   */
  synchronized void awaitRoom(boolean needsPlace, long nanos) {
    if (used >= places && (needsPlace || !hasRoomAhead())) {
      Threads.awaitThroughInterrupts(this, nanos);
    }
  }

  /**
   * Returns when every place is free, or after this time. Short attempts end together, so that the
   * next take fills all places with one commit.
   */
  synchronized void awaitAllPlaces(long nanos) {
    long until = System.nanoTime() + nanos;
    for (long left = nanos; used > 0 && left > 0; left = until - System.nanoTime()) {
      Threads.awaitThroughInterrupts(this, left);
    }
  }

  /**
   * Runs attempts: the first ones in the reserved places, the others as soon as there is one.
   *
   * @param reserved as {@link #reserve} returned it
   */
  void start(List<Attempt> taken, int reserved) {
    int first = Math.min(reserved, taken.size());
    synchronized (this) {
      used -= reserved - first;
      waiting.addAll(taken.subList(first, taken.size()));
    }
    taken.subList(0, first).forEach(this::execute);
    startWaiting();
  }

  /** Whether attempts wait for a place. */
  synchronized boolean anyWaits() {
    return !waiting.isEmpty();
  }

  /** Hands back what has waited too long: also while no place becomes free. */
  synchronized void handBackLate() {
    long now = System.nanoTime();
    for (Attempt first = waiting.peek();
        first != null && hasWaitedTooLong(first, now);
        first = waiting.peek()) {
      handBack(waiting.remove());
      meanNanos = Math.max(meanNanos, LONGEST_WAIT_NANOS); // until attempts are seen to be shorter
    }
  }

  /** Hands back what waits for a place, since its engine stops. */
  synchronized void handBackWaiting(Engine engine) {
    waiting.stream().filter(a -> a.engine() == engine).forEach(Attempts::handBack);
    waiting.removeIf(a -> a.engine() == engine);
  }

  private static void handBack(Attempt attempt) {
    attempt.ends(Exit.CLAIM_RELEASED, "no_place", null);
    attempt.engine().ended(attempt);
  }

  private static boolean hasWaitedTooLong(Attempt attempt, long now) {
    long bound = Math.min(LONGEST_WAIT_NANOS, attempt.terms().leaseDuration().toNanos() / 10);
    return attempt.nanosSinceTake(now) > bound;
  }

  private int mostWaiting() {
    return (int) Math.min(MOST_AHEAD_PER_PLACE, AHEAD_NANOS / Math.max(1, meanNanos)) * places;
  }

  /** Half of the waiting attempts have begun: soon enough to take the next ones in one trip. */
  private boolean hasRoomAhead() {
    return mostWaiting() > 0 && waiting.size() <= mostWaiting() / 2;
  }

  private void startWaiting() {
    for (Attempt next = nextForAFreePlace(); next != null; next = nextForAFreePlace()) {
      execute(next);
    }
  }

  private synchronized @Nullable Attempt nextForAFreePlace() {
    handBackLate();
    Attempt next = used < places ? waiting.poll() : null;
    used += next == null ? 0 : 1;
    return next;
  }

  /** The executor is the application's: it may throw anything, also after it has begun. */
  private void execute(Attempt attempt) {
    attempt.submitted();
    try {
      executor.execute(() -> occupyPlace(attempt));
    } catch (Throwable e) { // no thread could be started, or the executor refused
      if (attempt.begin()) {
        leavePlace();
        attempt.ends(Exit.POSTPONED, "executor_rejected", null);
        attempt.engine().ended(attempt);
        warn(attempt, e);
      } else {
        returnPlace(attempt);
      }
    }
  }

  /** Without memory the words for it may be missing too: the next attempts begin all the same. */
  private static void warn(Attempt attempt, Throwable failure) {
    try {
      LOG.warn(
          "Work {}: the executor threw {}; it is put off",
          attempt.workId(),
          Failures.describe(failure));
    } catch (Throwable again) {
      // It is recorded in the history of the Work.
    }
  }

  /**
   * Hands an attempt back that the executor service has not begun, so that another worker can run
   * it. Its place stays lost until the service comes to it.
   *
   * @return false when it has begun
   */
  boolean takeBack(Attempt attempt) {
    if (!attempt.takeBack()) {
      return false;
    }
    attempt.lose();
    attempt.ends(Exit.POSTPONED, "executor_rejected", null);
    attempt.engine().ended(attempt);
    LOG.warn("Work {}: the executor has not run it in time; it is put off", attempt.workId());
    return true;
  }

  /** Frees the place of an attempt that was taken back: the executor service has come to it. */
  private void returnPlace(Attempt attempt) {
    if (attempt.comesTooLate()) {
      remove(attempt);
      leavePlace();
      startWaiting();
    }
  }

  /** Runs attempts one after the other, as long as some wait. */
  private void occupyPlace(Attempt first) {
    Attempt next = first.begin() ? first : null;
    if (next == null) {
      returnPlace(first);
    }
    while (next != null) {
      next = run(next);
    }
  }

  /** Returns the next attempt for this thread. An exception costs neither place nor report. */
  private @Nullable Attempt run(Attempt attempt) {
    long startedAt = System.nanoTime();
    attempt.running(true);
    try {
      attempt.engine().invoke(attempt);
    } catch (Throwable e) {
      // Thrown while a failure was reported: the attempt has an unknown outcome already.
    }
    attempt.running(false);
    attempt.engine().ended(attempt);
    return nextHere(System.nanoTime() - startedAt);
  }

  /** A thread that was interrupted runs no further attempt: the interrupt is for its owner. */
  private @Nullable Attempt nextHere(long lastedNanos) {
    if (Thread.currentThread().isInterrupted()) {
      leavePlace();
      startWaiting();
      return null;
    }
    synchronized (this) {
      meanNanos += (lastedNanos - meanNanos) / SHARE_OF_THE_LAST;
      used--;
      Attempt next = nextForAFreePlace();
      if (next == null || hasRoomAhead()) {
        notifyAll();
      }
      return next;
    }
  }

  private synchronized void leavePlace() {
    used--;
    notifyAll();
  }
}
