package dev.handofffence.internal.worker;

import dev.handofffence.Problem;
import dev.handofffence.internal.dispatch.NextState;
import dev.handofffence.worker.RunResult;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Counts claims, outcomes and reconciliations. Thread-safe. */
final class RunStats implements RunResult {

  private final Map<NextState, Integer> outcomes = new EnumMap<>(NextState.class);
  private int claimed;
  private int invoked;
  private int reconcilerCalls;
  private int reconciled;
  private final OpenCount open = new OpenCount();
  private boolean draining;
  private @Nullable Problem stoppedBy;

  /** Registers a claim query as in progress. Returns false if the worker is draining. */
  synchronized boolean beginClaim() {
    if (!draining) {
      open.begin();
    }
    return !draining;
  }

  void endClaim() {
    open.end();
  }

  /** Rejects further claims. */
  synchronized void drain() {
    draining = true;
  }

  synchronized void recordClaim() {
    claimed++;
    open.begin();
  }

  synchronized void invoked() {
    invoked++;
  }

  /** Counts a finished attempt; {@code next} is null if its outcome was not recorded. */
  synchronized void ended(@Nullable NextState next) {
    if (next != null) {
      recordTransition(next);
    }
    open.end();
  }

  synchronized void recordTransition(NextState next) {
    outcomes.merge(next, 1, Integer::sum);
  }

  /** Keeps only the first problem. */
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
    return claimed;
  }

  /** Returns the count of running claim queries, running reconcilers and unrecorded attempts. */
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
    return ("RunResult[claimed=%d, attempts=%d, finished=%d, succeeded=%d, retried=%d,"
            + " suspended=%d, lateOutcomes=%d, reconciled=%d, stoppedBy=%s]")
        .formatted(
            claimed,
            invoked,
            finished(),
            succeeded(),
            retried(),
            suspended(),
            count(NextState.LATE),
            reconciled,
            stoppedBy);
  }

  private int count(NextState next) {
    return outcomes.getOrDefault(next, 0);
  }
}
