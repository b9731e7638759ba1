package dev.handofffence.internal.attempt;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.jdbc.FailureKind;
import dev.handofffence.internal.loop.HealthIssue;
import dev.handofffence.internal.sql.SqlFailure;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects a worker that claims jobs but cannot run them, because its attempts get no thread or no
 * usable connection. The worker keeps claiming, since only another attempt shows that the cause is
 * gone. Thread-safe.
 */
final class FailedStarts {

  /** The worker is unhealthy if this many attempts in a row fail to start. */
  private static final int MAX_FAILURES = 3;

  /** One failure is enough if the attempt has waited this long. */
  private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final Set<Problem> UNUSABLE_CONNECTION =
      Set.of(Problem.STORE_UNAVAILABLE, Problem.TRANSACTION_REQUIRED, Problem.STORE_MISMATCH);

  static final HealthIssue NO_THREAD =
      new HealthIssue(Problem.WORKER_STALLED, "the thread pool does not start attempts");

  private int failures;
  private long failedAt;
  private @Nullable HealthIssue issue;

  /** Returns an issue if the exception says that an attempt got no usable connection. */
  static @Nullable HealthIssue issueOf(Throwable thrown) {
    String detail = "attempts get no usable connection";
    if (thrown instanceof FenceException known && UNUSABLE_CONNECTION.contains(known.problem())) {
      return new HealthIssue(known.problem(), detail);
    }
    FailureKind kind = FailureKind.of(thrown);
    return kind == FailureKind.UNAVAILABLE
            || kind == FailureKind.EXHAUSTED
            || kind == FailureKind.NOT_GRANTED
        ? new HealthIssue(Problem.STORE_UNAVAILABLE, detail + ": " + SqlFailure.detail(thrown))
        : null;
  }

  /** Records an attempt that has ended. */
  synchronized void record(Ending ending, long nanosSinceClaim) {
    HealthIssue failure = ending.startFailure();
    if (failure != null) {
      failedAt = System.nanoTime();
      failures = Math.min(MAX_FAILURES, failures + 1);
      if (failures == MAX_FAILURES || nanosSinceClaim > MAX_WAIT_NANOS) {
        issue = failure;
      }
    } else if (ending.wasExecutorCalled()) {
      failures = 0;
      issue = null;
    }
  }

  /**
   * Returns the current issue.
   *
   * @param maxAge how long a failure counts if no attempt follows, as when another worker has run
   *     the jobs
   */
  synchronized Optional<HealthIssue> issue(Duration maxAge) {
    return Optional.ofNullable(issue)
        .filter(any -> System.nanoTime() - failedAt < maxAge.toNanos());
  }
}
