package dev.handofffence.internal.worker;

import dev.handofffence.Problem;
import dev.handofffence.internal.jdbc.FailureKind;
import dev.handofffence.internal.jdbc.UnusableStoreException;
import dev.handofffence.internal.log.Failures;
import dev.handofffence.internal.sql.SqlFailure;

/**
 * Why a step of a worker does not succeed.
 *
 * @param detail what was seen: a fixed text, a code or the name of a class, never a message
 */
record HealthIssue(Problem problem, String detail) {

  /** Names a failure by its kind, its SQLSTATE or its class. */
  static HealthIssue of(Throwable failure) {
    if (failure instanceof UnusableStoreException unusable) {
      return new HealthIssue(unusable.problem(), unusable.detail().orElse("the store's own row"));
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

  /** Returns what to log. */
  String text() {
    return problem.code() + ", " + detail;
  }
}
