package dev.handofffence.internal.jdbc;

import dev.handofffence.Problem;
import java.io.Serial;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The store is not one that this runtime may use: nothing was done in it. */
public final class UnusableStoreException extends RuntimeException {

  @Serial private static final long serialVersionUID = 1L;

  private final Problem problem;
  private final @Nullable String detail;

  public UnusableStoreException(Problem problem) {
    this(problem, null);
  }

  /**
   * Keeps what was seen beside the problem.
   *
   * @param observed a fixed text, for the log; null when the problem says it all
   */
  public UnusableStoreException(Problem problem, @Nullable String detail) {
    super(problem.code() + " " + problem.message());
    this.problem = problem;
    this.detail = detail;
  }

  public Problem problem() {
    return problem;
  }

  /** Returns what to log: the code, and what was seen where that says more. */
  public String describe() {
    return detail == null ? problem.code() : problem.code() + ", " + detail;
  }

  /** Returns what was seen beside the problem. */
  public Optional<String> detail() {
    return Optional.ofNullable(detail);
  }
}
