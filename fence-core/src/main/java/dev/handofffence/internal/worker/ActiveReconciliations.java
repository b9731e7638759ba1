package dev.handofffence.internal.worker;

import dev.handofffence.Problem;
import dev.handofffence.internal.thread.Threads;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Tracks running reconciler calls. They have their own slots, so an unresponsive provider cannot
 * starve executors. A call that times out frees its slot, but this worker does not reconcile that
 * job again until the call returns. Thread-safe.
 */
final class ActiveReconciliations {

  private static final int EXECUTORS_PER_RECONCILER = 4;

  private final int slots;
  private final int maxOpen;

  /** The deadline of each call, by {@link System#nanoTime()}. */
  private final Map<UUID, Long> open = new HashMap<>();

  /** Allows one reconciler per four executors, plus up to {@code concurrency} stuck calls. */
  ActiveReconciliations(int concurrency) {
    this.slots = Math.max(1, concurrency / EXECUTORS_PER_RECONCILER);
    this.maxOpen = slots + concurrency;
  }

  synchronized boolean isOpen(UUID work) {
    return open.containsKey(work);
  }

  /** Returns an issue if any reconciler is still running after its timeout. */
  synchronized Optional<HealthIssue> issue() {
    int stuck = stuck();
    return stuck == 0
        ? Optional.empty()
        : Optional.of(new HealthIssue(Problem.EXECUTORS_STUCK, stuck + " reconcilers are stuck"));
  }

  private int stuck() {
    long now = System.nanoTime();
    return (int) open.values().stream().filter(endsAt -> endsAt - now <= 0).count();
  }

  /** Returns the number of free slots, waiting once if there is none. */
  synchronized int awaitSlots(long nanos) {
    if (free() == 0) {
      Threads.awaitUninterruptibly(this, nanos);
    }
    return free();
  }

  private int free() {
    return Math.max(0, Math.min(slots - (open.size() - stuck()), maxOpen - open.size()));
  }

  synchronized void begin(UUID work, long nanos) {
    open.put(work, System.nanoTime() + nanos);
  }

  synchronized void end(UUID work) {
    open.remove(work);
    notifyAll();
  }
}
