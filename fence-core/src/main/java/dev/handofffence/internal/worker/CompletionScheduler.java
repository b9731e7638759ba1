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

  /** The shortest backoff. After this time, another worker can claim the event. */
  private static final long CLAIM_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final int slots;
  private final int maxPerContract;
  private final int maxPerScope;

  /** The backlogs that may have due events, in round-robin order. */
  private final Set<Backlog> due = new LinkedHashSet<>();

  private final List<CompletionEvent> waiting = new ArrayList<>();
  private final List<Backlog> running = new ArrayList<>();

  /** The moving average of the callback duration by contract. */
  private final Map<String, Long> meanNanos = new HashMap<>();

  CompletionScheduler(int slots, boolean hasSeveralContracts) {
    this.slots = slots;
    this.maxPerContract = hasSeveralContracts ? share(slots) : slots;
    this.maxPerScope = share(maxPerContract);
  }

  private static int share(int slots) {
    return Math.max(1, slots * 3 / 4);
  }

  /** Returns false if the backlog was already marked. */
  synchronized boolean markDue(Backlog backlog) {
    return due.add(backlog);
  }

  /** Removes the backlogs that could start a callback now, and returns their quotas. */
  synchronized List<Quota> nextClaim() {
    List<Quota> quotas = new ArrayList<>();
    List<Backlog> planned = new ArrayList<>(running);
    int remaining = MAX_BATCH;
    for (Iterator<Backlog> iterator = due.iterator();
        iterator.hasNext() && remaining > 0 && planned.size() < slots; ) {
      Backlog backlog = iterator.next();
      int free = freeSlots(backlog, planned);
      if (free > 0) {
        long prefetchPerSlot =
            PREFETCH_NANOS / (1 + meanNanos.getOrDefault(backlog.contract(), PREFETCH_NANOS));
        int limit = (int) Math.min(remaining, Math.max(1, prefetchPerSlot * free / due.size()));
        quotas.add(new Quota(backlog, limit));
        remaining -= limit;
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

  /** Assigns a slot to the first event that can start, if any. */
  synchronized @Nullable CompletionEvent start() {
    for (Iterator<CompletionEvent> iterator = waiting.iterator(); iterator.hasNext(); ) {
      CompletionEvent event = iterator.next();
      if (System.nanoTime() - event.claimedAt() > CLAIM_TIMEOUT_NANOS) {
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
