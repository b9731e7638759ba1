package dev.handofffence.internal.worker;

import dev.handofffence.Problem;
import dev.handofffence.internal.thread.Threads;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * The suspended Works about which this process is asking reconcilers. Their places are their own,
 * so that a provider that does not answer takes none of an executor. A question gives its place
 * back when its time has passed, answered or not; its Work is not asked about again before the
 * reconciler has returned. Thread-safe.
 */
final class ActiveReconciliations {

  private static final int EXECUTORS_PER_RECONCILER = 4;

  private final int places;
  private final int mostOpen;

  /** When the time of each question has passed, by {@link System#nanoTime()}. */
  private final Map<UUID, Long> open = new HashMap<>();

  /**
   * Begins with no question.
   *
   * @param concurrency how many executors may run. A quarter of that many reconcilers may; when
   *     this many more hang, none is asked any more
   */
  ActiveReconciliations(int concurrency) {
    this.places = Math.max(1, concurrency / EXECUTORS_PER_RECONCILER);
    this.mostOpen = places + concurrency;
  }

  synchronized boolean isOpen(UUID work) {
    return open.containsKey(work);
  }

  /** Tells of reconcilers that have not returned although their time has passed. */
  synchronized Optional<HealthIssue> trouble() {
    int stuck = stuck();
    return stuck == 0
        ? Optional.empty()
        : Optional.of(
            new HealthIssue(Problem.EXECUTORS_STUCK, stuck + " reconcilers do not return"));
  }

  private int stuck() {
    long now = System.nanoTime();
    return (int) open.values().stream().filter(endsAt -> endsAt - now <= 0).count();
  }

  /** Returns how many more may be asked now; waits a moment when there is no place. */
  synchronized int awaitPlaces(long nanos) {
    if (free() == 0) {
      Threads.awaitThroughInterrupts(this, nanos);
    }
    return free();
  }

  private int free() {
    return Math.max(0, Math.min(places - (open.size() - stuck()), mostOpen - open.size()));
  }

  synchronized void begin(UUID work, long nanos) {
    open.put(work, System.nanoTime() + nanos);
  }

  synchronized void end(UUID work) {
    open.remove(work);
    notifyAll();
  }
}
