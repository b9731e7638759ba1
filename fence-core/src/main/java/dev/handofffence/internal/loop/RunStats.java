package dev.handofffence.internal.loop;

import dev.handofffence.Problem;
import dev.handofffence.internal.claim.NextState;
import dev.handofffence.worker.RunResult;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** Counts what a background worker or a {@code runOnce} call has done. Thread-safe. */
public final class RunStats {

  public final AtomicInteger claimed = new AtomicInteger();
  public final AtomicInteger executorCalls = new AtomicInteger();
  public final AtomicInteger reconcilerCalls = new AtomicInteger();
  public final AtomicInteger reconciled = new AtomicInteger();

  private final Map<NextState, Integer> outcomes = new EnumMap<>(NextState.class);
  private Optional<Problem> stoppedBy = Optional.empty();

  public synchronized void recordOutcome(NextState next) {
    outcomes.merge(next, 1, Integer::sum);
  }

  /** Records a problem that ends a {@code runOnce} call. Only the first problem is kept. */
  public synchronized void stopWith(Problem problem) {
    stoppedBy = Optional.of(stoppedBy.orElse(problem));
  }

  public synchronized RunResult snapshot() {
    return new Result(
        claimed.get(),
        executorCalls.get(),
        count(NextState.SUCCEEDED) + count(NextState.FAILED) + count(NextState.CANCELED),
        count(NextState.SUCCEEDED),
        count(NextState.READY),
        count(NextState.SUSPENDED),
        count(NextState.LATE),
        reconcilerCalls.get(),
        reconciled.get(),
        stoppedBy);
  }

  private int count(NextState next) {
    return outcomes.getOrDefault(next, 0);
  }

  private record Result(
      int claimed,
      int attempts,
      int finished,
      int succeeded,
      int retried,
      int suspended,
      int lateOutcomes,
      int reconcilerCalls,
      int reconciled,
      Optional<Problem> stoppedBy)
      implements RunResult {

    @Override
    public String toString() {
      return ("RunResult[claimed=%d, attempts=%d, finished=%d, succeeded=%d, retried=%d,"
              + " suspended=%d, lateOutcomes=%d, reconciled=%d, stoppedBy=%s]")
          .formatted(
              claimed,
              attempts,
              finished,
              succeeded,
              retried,
              suspended,
              lateOutcomes,
              reconciled,
              stoppedBy.orElse(null));
    }
  }
}
