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
 * Decides which completion events to claim and when their callbacks start. If there are several
 * contracts, each may use only 3/4 of the slots. A scope may use only 3/4 of a contract's share.
 * Both limits are at least one slot. They keep blocked callbacks from delaying other contracts and
 * scopes. Thread-safe.
 */
final class CompletionScheduler {

  private static final int MAX_BATCH = 100;

  /** A claim fetches as many events as are expected to start within this time. */
  private static final long PREFETCH_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** How long an event may wait for a slot before it has to let other backlogs go first. */
  private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final int slots;
  private final int maxPerContract;
  private final int maxPerScope;

  /** The backlogs that may have due events, in round-robin order. */
  private final Set<Backlog> due = new LinkedHashSet<>();

  /** The claimed events that are waiting for a slot, oldest first. */
  private final List<CompletionEvent> waiting = new ArrayList<>();

  /**
   * The claimed events that got no slot within {@link #MAX_WAIT_NANOS}. They return to {@link
   * #waiting} when their backlog has its next turn. They stay in memory, because claiming them
   * again would increase their retry backoff, even if no callback has failed. If another worker
   * runs the callback of such an event first, this worker finds the event deleted and skips the
   * callback.
   */
  private final List<CompletionEvent> deferred = new ArrayList<>();

  /** The backlog of each running callback. */
  private final List<Backlog> running = new ArrayList<>();

  /** The moving average of the callback duration by contract. */
  private final Map<String, Long> meanNanos = new HashMap<>();

  CompletionScheduler(int slots, boolean hasSeveralContracts) {
    this.slots = slots;
    this.maxPerContract = hasSeveralContracts ? threeQuarters(slots) : slots;
    this.maxPerScope = threeQuarters(maxPerContract);
  }

  private static int threeQuarters(int slots) {
    return Math.max(1, slots * 3 / 4);
  }

  /** Marks a backlog as having due events. Returns false if it was already marked. */
  synchronized boolean markDue(Backlog backlog) {
    return due.add(backlog);
  }

  /**
   * Plans the next claim. Returns a quota, which is a maximum number of events, for each due
   * backlog that could start a callback now. Removes these backlogs from {@link #due}. Contracts
   * with fast callbacks get larger quotas. A backlog with waiting events is skipped, so that those
   * events are not claimed twice.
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
        // Each entry in "planned" stands for a slot that is in use or that this claim should fill.
        // One slot can run prefetchPerSlot callbacks within PREFETCH_NANOS. If each backlog has
        // just one due event, it takes that many backlogs to fill a slot, so add no entry until
        // that many have a quota. From then on, add one per backlog to avoid claiming too much.
        if (quotas.size() >= prefetchPerSlot) {
          planned.add(backlog);
        }
      }
    }
    quotas.forEach(quota -> due.remove(quota.backlog()));
    return quotas;
  }

  /**
   * Queues claimed events. A backlog that filled its quota may have more events, so it is marked as
   * due again.
   */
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
   * Moves a backlog's deferred events back to the waiting list, up to the quota. Returns false if
   * there are none, in which case the caller claims events from the database.
   */
  synchronized boolean resumeDeferred(Quota quota) {
    Backlog backlog = quota.backlog();
    List<CompletionEvent> events =
        deferred.stream().filter(e -> e.backlog().equals(backlog)).limit(quota.limit()).toList();
    for (CompletionEvent event : events) {
      waiting.add(new CompletionEvent(backlog, event.row(), System.nanoTime()));
      due.add(backlog);
    }
    return deferred.removeAll(events);
  }

  /**
   * Assigns a slot to the first event that can start, if any. Defers events that have waited too
   * long.
   */
  synchronized @Nullable CompletionEvent start() {
    for (Iterator<CompletionEvent> iterator = waiting.iterator(); iterator.hasNext(); ) {
      CompletionEvent event = iterator.next();
      if (System.nanoTime() - event.queuedAt() > MAX_WAIT_NANOS) {
        iterator.remove();
        deferred.add(event);
        due.add(event.backlog());
      } else if (freeSlots(event.backlog(), running) > 0) {
        iterator.remove();
        running.add(event.backlog());
        return event;
      }
    }
    return null;
  }

  /**
   * Frees a callback's slot. The callback's duration enters the moving average with a weight of
   * 1/4.
   */
  synchronized void finished(Backlog backlog, long elapsedNanos) {
    running.remove(backlog);
    meanNanos.merge(backlog.contract(), elapsedNanos, (mean, last) -> (3 * mean + last) / 4);
  }

  /**
   * Whether any callback is running or waiting for a slot. Deferred events do not count, so they do
   * not delay shutdown.
   */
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
