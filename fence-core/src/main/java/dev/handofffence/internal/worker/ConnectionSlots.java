package dev.handofffence.internal.worker;

import dev.handofffence.internal.claim.Partition;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.ToIntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits how many connections a worker's handoffs and lookups borrow at once. There are fewer of
 * these slots than calls in flight, because a call to the provider holds no connection.
 * Thread-safe.
 *
 * <p>If handoffs hang in all slots, as behind a row lock, their backlogs count as <em>slow</em>.
 * Slow backlogs get no more claims than they can start, and leave one slot to the other backlogs
 * while those need it. A backlog consists of the jobs of one contract in one scope.
 */
final class ConnectionSlots {

  private static final Logger LOG = LoggerFactory.getLogger(ConnectionSlots.class);

  /** The holders are slow if all slots are in use, and none has changed hands for this long. */
  private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** After this time, the slots are blocked unless a holder can be made to yield. */
  private static final long BLOCKED_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** How long a backlog stays slow, and a slot stays reserved, without a new reason. */
  private static final long MEMORY_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final int size;
  private final Semaphore free;

  /** The attempts in the slots, each with the time at which it got its slot. */
  private final Map<Attempt, Long> holders = new ConcurrentHashMap<>();

  /** The slow backlogs, each with the time at which it was last seen to be slow. */
  private final Map<Backlog, Long> slow = new ConcurrentHashMap<>();

  private volatile long acquiredAt = System.nanoTime();

  /** Until this time, the slow backlogs leave one slot to the others. */
  private volatile long reservedUntil = acquiredAt;

  private record Backlog(long contractKey, long scopeKey) {
    static Backlog of(Partition partition) {
      return new Backlog(partition.contractKey(), partition.scopeKey());
    }

    static Backlog of(Attempt attempt) {
      return of(attempt.work().partition());
    }
  }

  ConnectionSlots(int size) {
    this.size = size;
    this.free = new Semaphore(size, /* fair= */ true);
  }

  /**
   * Runs a handoff in a slot. If the attempt has to yield, it is canceled. That releases its claim
   * without consuming an attempt.
   *
   * @throws CancellationException if the attempt is canceled while it waits
   */
  void handOff(Attempt attempt, Runnable handoff) {
    if (!acquire(() -> attempt.token().isCanceled() || yieldsWhileWaiting(attempt))) {
      attempt.cancel();
      throw new CancellationException("The attempt was canceled before its handoff");
    }
    long startedAt = System.nanoTime();
    try {
      holders.put(attempt, startedAt);
      handoff.run();
    } finally {
      holders.remove(attempt);
      free.release();
      attempt.markHandoffEnded();
      if (attempt.hasYielded()) {
        attempt.cancel(); // the other thread's cancellation must not arrive during the send
      } else if (System.nanoTime() - startedAt < SLOW_NANOS) {
        slow.remove(Backlog.of(attempt));
      }
    }
  }

  /** Runs statements in a slot, however long that takes to get. */
  void run(Runnable statements) {
    acquire(() -> false);
    try {
      statements.run();
    } finally {
      free.release();
    }
  }

  /** Returns how many more jobs of a partition may be claimed, given the unfinished attempts. */
  ToIntFunction<Partition> room(Collection<Attempt> current) {
    updateSlowBacklogs();
    if (slow.isEmpty()) {
      return partition -> Integer.MAX_VALUE;
    }
    Set<Backlog> limited = Set.copyOf(slow.keySet());
    long claimed = current.stream().filter(each -> isSlow(each) && !each.hasHandoffEnded()).count();
    int room = (int) Math.max(0, slotsForSlowBacklogs() - claimed);
    return partition -> limited.contains(Backlog.of(partition)) ? room : Integer.MAX_VALUE;
  }

  /** Returns whether a waiting attempt gives up. If not, a slow holder may have to make way. */
  private synchronized boolean yieldsWhileWaiting(Attempt attempt) {
    updateSlowBacklogs();
    long slowHolders = holders.keySet().stream().filter(this::isSlow).count();
    if (isBlocked() || (isSlow(attempt) && slowHolders >= slotsForSlowBacklogs())) {
      attempt.markYielded();
    } else if (slowHolders == size && canHolderYield()) {
      reservedUntil = System.nanoTime() + MEMORY_NANOS;
      holders.entrySet().stream()
          .max(Map.Entry.comparingByValue()) // the older handoffs are closer to their end
          .ifPresent(newest -> cancelHolder(newest.getKey()));
    }
    return attempt.hasYielded();
  }

  /** Does nothing if the attempt has left its slot, because it may be sending by now. */
  private void cancelHolder(Attempt attempt) {
    holders.computeIfPresent(
        attempt,
        (holder, since) -> {
          holder.markYielded();
          return since;
        });
    if (attempt.hasYielded()) {
      acquiredAt = System.nanoTime(); // the slots are blocked only if this has no effect
      attempt.engine().cancel(attempt);
    }
  }

  /** Not if there is only one slot, in which a slow handoff could then never finish. */
  private boolean canHolderYield() {
    return size > 1
        && holders.size() == size
        && holders.keySet().stream()
            .noneMatch(each -> each.hasYielded() || each.token().isCanceled());
  }

  private void updateSlowBacklogs() {
    long now = System.nanoTime();
    boolean areAllSlow = areAllHeldFor(SLOW_NANOS);
    for (Attempt holder : holders.keySet()) {
      if (!areAllSlow) {
        slow.replace(Backlog.of(holder), now);
      } else if (slow.put(Backlog.of(holder), now) == null) {
        LOG.warn(
            "The handoff of job {} ({}) is slow, and may be waiting for a lock. Other scopes and contracts go first.",
            holder.workId(),
            holder.registration().contract());
      }
    }
    slow.values().removeIf(seenAt -> now - seenAt > MEMORY_NANOS);
  }

  private boolean isSlow(Attempt attempt) {
    return slow.containsKey(Backlog.of(attempt));
  }

  private int slotsForSlowBacklogs() {
    return reservedUntil - System.nanoTime() > 0 ? size - 1 : size;
  }

  private boolean areAllHeldFor(long nanos) {
    return free.availablePermits() == 0 && System.nanoTime() - acquiredAt > nanos;
  }

  /** An interrupt does not end the wait, but the interrupt flag is preserved. */
  private boolean acquire(BooleanSupplier givesUp) {
    boolean isAcquired = false;
    boolean wasInterrupted = Thread.interrupted();
    do {
      try {
        isAcquired = free.tryAcquire(Loop.RECHECK_NANOS, TimeUnit.NANOSECONDS);
      } catch (InterruptedException e) {
        wasInterrupted = true;
      }
    } while (!isAcquired && !givesUp.getAsBoolean());
    if (isAcquired) {
      acquiredAt = System.nanoTime();
    }
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
    return isAcquired;
  }

  /** Whether no further handoff could start, so that the worker should claim no more jobs. */
  boolean isBlocked() {
    return areAllHeldFor(BLOCKED_NANOS) && !canHolderYield();
  }

  boolean areAllHeldBy(Collection<Attempt> attempts) {
    return attempts.stream().filter(holders::containsKey).count() >= size;
  }
}
