package dev.handofffence.internal.worker;

import dev.handofffence.internal.worker.CompletionEvent.Backlog;
import dev.handofffence.internal.worker.CompletionEvent.Quota;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which completion events to claim and when their callbacks start. One contract cannot use
 * all slots, and one scope cannot use all slots of a contract, so blocked callbacks do not delay
 * the others. Thread-safe.
 */
final class CompletionScheduler {

  private static final int MAX_BATCH = 100;

  /** A claim fetches as many events as are expected to start within this time. */
  private static final long PREFETCH_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * How long a claim is guaranteed to be exclusive. A claim postpones its event by a backoff of at
   * least this length.
   */
  private static final long CLAIM_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final int slots;
  private final int maxPerContract;
  private final int maxPerScope;

  /**
   * Whether the worker can take on more callbacks of a backlog. For example, it cannot during
   * shutdown.
   */
  private final Predicate<Backlog> isAccepted;

  /** The backlogs that may have due events, in round-robin order. */
  private final Set<Backlog> due = new LinkedHashSet<>();

  private final List<CompletionEvent> waiting = new ArrayList<>();

  /** The backlog of each running callback. */
  private final List<Backlog> running = new ArrayList<>();

  /** The moving average of the callback duration by contract. */
  private final Map<String, Long> meanNanos = new HashMap<>();

  CompletionScheduler(int slots, boolean hasSeveralContracts, Predicate<Backlog> isAccepted) {
    this.isAccepted = isAccepted;
    this.slots = slots;
    this.maxPerContract = hasSeveralContracts ? threeQuarters(slots) : slots;
    this.maxPerScope = threeQuarters(maxPerContract);
  }

  private static int threeQuarters(int slots) {
    return Math.max(1, slots * 3 / 4);
  }

  /** Returns false if the backlog was already marked. */
  synchronized boolean markDue(Backlog backlog) {
    return due.add(backlog);
  }

  /**
   * Returns a quota for each due backlog that could start a callback now, and clears its due mark.
   * Contracts with fast callbacks get larger quotas. A backlog with waiting events is skipped, so
   * that they are not claimed twice.
   */
  synchronized List<Quota> nextClaim() {
    List<Quota> quotas = new ArrayList<>();
    List<Backlog> planned = new ArrayList<>(running);
    int remaining = MAX_BATCH;
    for (Iterator<Backlog> iterator = due.iterator();
        iterator.hasNext() && remaining > 0 && planned.size() < slots; ) {
      Backlog backlog = iterator.next();
      int free = freeSlots(backlog, planned);
      if (free > 0 && waiting.stream().map(CompletionEvent::backlog).noneMatch(backlog::equals)) {
        long prefetchPerSlot =
            PREFETCH_NANOS / (1 + meanNanos.getOrDefault(backlog.contract(), PREFETCH_NANOS));
        int limit = (int) Math.min(remaining, Math.max(1, prefetchPerSlot * free / due.size()));
        quotas.add(new Quota(backlog, limit));
        remaining -= limit;
        // Fast callbacks of several backlogs can share a slot. Further backlogs need their own.
        if (quotas.size() >= prefetchPerSlot) {
          planned.add(backlog);
        }
      }
    }
    quotas.forEach(quota -> due.remove(quota.backlog()));
    return quotas;
  }

  /** Queues claimed events. A backlog that filled its quota may have more. */
  synchronized void claimed(List<Quota> quotas, List<CompletionEvent> events) {
    waiting.addAll(events);
    for (Quota quota : quotas) {
      if (events.stream().filter(event -> event.backlog().equals(quota.backlog())).count()
          == quota.limit()) {
        due.add(quota.backlog());
      }
    }
  }

  /**
   * Assigns a slot to the first event that can start, if any.
   *
   * <p>An event keeps waiting after its claim has timed out, because the claim has already counted
   * a call and increased the backoff. If another worker delivers the event first, this worker finds
   * it deleted and skips the callback. A timed-out event is dropped only if the worker no longer
   * accepts its backlog.
   */
  synchronized @Nullable CompletionEvent start() {
    for (Iterator<CompletionEvent> iterator = waiting.iterator(); iterator.hasNext(); ) {
      CompletionEvent event = iterator.next();
      boolean hasTimedOut = System.nanoTime() - event.claimedAt() > CLAIM_TIMEOUT_NANOS;
      if (hasTimedOut && !isAccepted.test(event.backlog())) {
        iterator.remove();
        due.add(event.backlog());
      } else if (freeSlots(event.backlog(), running) > 0) {
        iterator.remove();
        running.add(event.backlog());
        return event;
      }
    }
    return null;
  }

  synchronized void finished(Backlog backlog, long elapsedNanos) {
    running.remove(backlog);
    meanNanos.merge(backlog.contract(), elapsedNanos, (mean, last) -> (3 * mean + last) / 4);
  }

  synchronized boolean hasClaims() {
    return !running.isEmpty() || !waiting.isEmpty();
  }

  synchronized boolean isEmpty() {
    return due.isEmpty() && !hasClaims();
  }

  synchronized void dropWaiting() {
    waiting.clear();
  }

  private int freeSlots(Backlog backlog, List<Backlog> occupied) {
    int usedByContract = 0;
    int usedByScope = 0;
    for (Backlog other : occupied) {
      if (other.contract().equals(backlog.contract())) {
        usedByContract++;
        usedByScope += other.scopeKey() == backlog.scopeKey() ? 1 : 0;
      }
    }
    return Math.min(
        slots - occupied.size(),
        Math.min(maxPerContract - usedByContract, maxPerScope - usedByScope));
  }
}
