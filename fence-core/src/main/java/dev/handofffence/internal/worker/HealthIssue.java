package dev.handofffence.internal.worker;

import dev.handofffence.Problem;
import dev.handofffence.internal.jdbc.FailureKind;
import dev.handofffence.internal.jdbc.UnusableStoreException;
import dev.handofffence.internal.log.Failures;
import dev.handofffence.internal.sql.SqlFailure;

/**
 * A failure that affects a worker's health.
 *
 * @param detail a constant, a code or a class name; never an exception message
 */
record HealthIssue(Problem problem, String detail) {

  static HealthIssue of(Throwable failure) {
    if (failure instanceof UnusableStoreException unusable) {
      return new HealthIssue(
          unusable.problem(), unusable.detail().orElse("see table durable.store"));
    }
    FailureKind kind = FailureKind.of(failure);
    Problem problem =
        kind == FailureKind.BUSY
            ? Problem.STORE_BUSY
            : kind.problem().orElse(Problem.STORE_UNAVAILABLE);
    return new HealthIssue(
        problem,
        kind == FailureKind.OTHER ? Failures.describe(failure) : SqlFailure.detail(failure));
  }

  String text() {
    return problem.code() + ", " + detail;
  }
}
