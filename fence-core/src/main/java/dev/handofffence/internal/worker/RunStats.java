package dev.handofffence.internal.worker;

import dev.handofffence.Problem;
import dev.handofffence.internal.dispatch.NextState;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Counts what one host or one pass has taken, and how it ended. Thread-safe. */
final class RunStats {

  private final Map<NextState, Integer> ends = new EnumMap<>(NextState.class);
  private int taken;
  private int invoked;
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

  synchronized int allTaken() {
    return taken;
  }

  /** Counts takes in progress, and attempts until their report is recorded. */
  OpenCount open() {
    return open;
  }

  synchronized RunCounts result() {
    return new RunCounts(
        taken,
        invoked,
        count(NextState.SUCCEEDED),
        count(NextState.READY),
        count(NextState.SUSPENDED),
        count(NextState.FAILED) + count(NextState.CANCELED),
        count(NextState.LATE),
        Optional.ofNullable(stoppedBy));
  }

  private int count(NextState next) {
    return ends.getOrDefault(next, 0);
  }
}
