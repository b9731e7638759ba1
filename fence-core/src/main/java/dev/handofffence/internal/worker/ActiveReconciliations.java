package dev.handofffence.internal.worker;

import dev.handofffence.Problem;
import dev.handofffence.internal.operator.Reconciliations.Due;
import dev.handofffence.internal.thread.Threads;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Tracks running reconciler calls. They have their own slots per contract and scope, so an
 * unresponsive provider starves neither executors nor other reconcilers. A call that times out
 * frees its slot, but this worker does not reconcile that job again until the call returns.
 * Thread-safe.
 */
final class ActiveReconciliations {

  private static final int EXECUTORS_PER_RECONCILER = 4;

  /** The slot limit of a contract, as a multiple of the limit per scope. */
  private static final int SCOPES_PER_CONTRACT = 4;

  /** A call that has run this long is slow, and other jobs stop waiting for its slot. */
  private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final int slots;
  private final int maxCalls;

  private final Map<UUID, Call> calls = new HashMap<>();

  private record Call(Due due, long startedAt, long timeoutNanos) {
    long age() {
      return System.nanoTime() - startedAt;
    }

    boolean isStuck() {
      return age() >= timeoutNanos;
    }
  }

  /** Allows one reconciler per four executors, plus up to {@code concurrency} stuck calls. */
  ActiveReconciliations(int concurrency) {
    this.slots = Math.max(1, concurrency / EXECUTORS_PER_RECONCILER);
    this.maxCalls = slots + concurrency;
  }

  synchronized boolean isOpen(UUID work) {
    return calls.containsKey(work);
  }

  /** Returns an issue if any reconciler is still running after its timeout. */
  synchronized Optional<HealthIssue> issue() {
    long stuck = calls.values().stream().filter(Call::isStuck).count();
    return stuck == 0
        ? Optional.empty()
        : Optional.of(new HealthIssue(Problem.EXECUTORS_STUCK, stuck + " reconcilers are stuck"));
  }

  /**
   * Waits briefly for a slot. Returns false if slow calls occupy every slot that the job could use.
   */
  synchronized boolean awaitSlot(Due due) {
    Predicate<Call> sameContract = call -> call.due.contractKey() == due.contractKey();
    return awaitSlot(sameContract.and(call -> call.due.scopeKey() == due.scopeKey()), 1)
        && awaitSlot(sameContract, SCOPES_PER_CONTRACT);
  }

  private boolean awaitSlot(Predicate<Call> competing, int factor) {
    while (count(competing) >= factor * maxCalls
        || count(competing.and(call -> !call.isStuck())) >= factor * slots) {
      if (count(competing.and(call -> call.age() < SLOW_NANOS)) == 0) {
        return false;
      }
      Threads.awaitUninterruptibly(this, SLOW_NANOS / 10);
    }
    return true;
  }

  private int count(Predicate<Call> condition) {
    return (int) calls.values().stream().filter(condition).count();
  }

  /** Waits up to one second for any call to return. */
  synchronized void awaitAny() {
    Threads.awaitUninterruptibly(this, SLOW_NANOS);
  }

  synchronized void begin(Due due, long timeoutNanos) {
    calls.put(due.workId(), new Call(due, System.nanoTime(), timeoutNanos));
  }

  synchronized void end(UUID work) {
    calls.remove(work);
    notifyAll();
  }
}
