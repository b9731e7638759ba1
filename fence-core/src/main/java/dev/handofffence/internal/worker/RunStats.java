package dev.handofffence.internal.worker;

import dev.handofffence.Problem;
import dev.handofffence.internal.dispatch.NextState;
import dev.handofffence.worker.RunResult;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Counts what one host or one pass has taken, and how it ended. Thread-safe. */
final class RunStats implements RunResult {

  private final Map<NextState, Integer> ends = new EnumMap<>(NextState.class);
  private int taken;
  private int invoked;
  private int reconcilerCalls;
  private int reconciled;
  private final OpenCount open = new OpenCount();
  private boolean drains;
  private @Nullable Problem stoppedBy;

  /** Begins a take, which counts as open; false when no more are wanted. */
  synchronized boolean beginTake() {
    if (!drains) {
      open.begin();
    }
    return !drains;
  }

  void endTake() {
    open.end();
  }

  /** From now on no take begins. */
  synchronized void drain() {
    drains = true;
  }

  synchronized void taken() {
    taken++;
    open.begin();
  }

  synchronized void invoked() {
    invoked++;
  }

  /**
   * Counts an attempt that has ended.
   *
   * @param next what follows; null when its report was not recorded
   */
  synchronized void ended(@Nullable NextState next) {
    if (next != null) {
      follows(next);
    }
    open.end();
  }

  /** Counts what became of a Work whose lease another worker had lost. */
  synchronized void follows(NextState next) {
    ends.merge(next, 1, Integer::sum);
  }

  /** Keeps the first problem. */
  synchronized void stopped(Problem problem) {
    if (stoppedBy == null) {
      stoppedBy = problem;
    }
  }

  synchronized boolean isStopped() {
    return stoppedBy != null;
  }

  @Override
  public synchronized int claimed() {
    return taken;
  }

  /** Counts takes in progress, and attempts until their report is recorded. */
  OpenCount open() {
    return open;
  }

  synchronized void recordReconcilerCall() {
    reconcilerCalls++;
  }

  synchronized void recordReconciled() {
    reconciled++;
  }

  @Override
  public synchronized int attempts() {
    return invoked;
  }

  @Override
  public synchronized int succeeded() {
    return count(NextState.SUCCEEDED);
  }

  @Override
  public synchronized int finished() {
    return succeeded() + count(NextState.FAILED) + count(NextState.CANCELED);
  }

  @Override
  public synchronized int retried() {
    return count(NextState.READY);
  }

  @Override
  public synchronized int suspended() {
    return count(NextState.SUSPENDED);
  }

  @Override
  public synchronized int reconcilerCalls() {
    return reconcilerCalls;
  }

  @Override
  public synchronized int reconciled() {
    return reconciled;
  }

  @Override
  public synchronized Optional<Problem> stoppedBy() {
    return Optional.ofNullable(stoppedBy);
  }

  @Override
  public synchronized String toString() {
    return "RunResult[claimed=%d, attempts=%d, outcomes=%s, reconciled=%d, stoppedBy=%s]"
        .formatted(taken, invoked, ends, reconciled, stoppedBy);
  }

  private int count(NextState next) {
    return ends.getOrDefault(next, 0);
  }
}
