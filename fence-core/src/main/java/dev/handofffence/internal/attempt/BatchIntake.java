package dev.handofffence.internal.attempt;

import dev.handofffence.internal.lifecycle.Exit;
import dev.handofffence.internal.thread.Threads;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The claims that wait for their handoffs in a {@link Batch}. The first attempt is the
 * <em>leader</em>, which gets a slot. The <em>followers</em> are claimed in small groups while the
 * handoffs proceed, so that a batch that runs out of time has few claims to requeue. Thread-safe.
 */
public final class BatchIntake {

  final Attempt leader;
  private final Predicate<BatchIntake> claimMore;
  private final Queue<Attempt> waiting = new ConcurrentLinkedQueue<>();
  private final CountDownLatch closed = new CountDownLatch(1);

  /** Guarded by the lock under which jobs are claimed. */
  private int room;

  /**
   * Begins a batch.
   *
   * @param claimMore adds followers, and returns false if it could not ask for any
   */
  public BatchIntake(Attempt leader, int maxSize, Predicate<BatchIntake> claimMore) {
    this.leader = leader;
    this.room = maxSize - 1;
    this.claimMore = claimMore;
    leader.batch = this;
  }

  /** Returns how many more followers may be added. */
  public int room() {
    return room;
  }

  public void add(Attempt follower) {
    follower.batch = this;
    waiting.add(follower);
    room--;
  }

  /** Returns the next follower, or null if there is none. */
  @Nullable Attempt next() {
    boolean mayFindMore = true;
    while (waiting.isEmpty() && mayFindMore) {
      mayFindMore = !isClosed() && claimMore.test(this);
    }
    return waiting.poll();
  }

  /** Returns the followers that wait now, and leaves them waiting. */
  List<Attempt> waiting() {
    return List.copyOf(waiting);
  }

  /** Takes a follower out of turn. Returns false if it has been requeued. */
  boolean take(Attempt follower) {
    return waiting.remove(follower);
  }

  /** Requeues the waiting followers, and lets the worker begin the backlog's next batch. */
  void close(Exit exit, String code) {
    closed.countDown();
    for (Attempt each = waiting.poll(); each != null; each = waiting.poll()) {
      each.requeue(exit, code);
    }
    leader.owner().wakeDispatcher();
  }

  public boolean isClosed() {
    return closed.getCount() == 0;
  }

  public void awaitClose(Duration timeout) {
    Threads.await(closed, timeout);
  }
}
