package dev.handofffence.internal.jdbc;

import dev.handofffence.Problem;
import java.io.Serial;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a worker must not use the store, for example because the epoch was rotated or the
 * schema version is incompatible. The failed operation has changed nothing.
 */
public final class UnusableStoreException extends RuntimeException {

  @Serial private static final long serialVersionUID = 1L;

  private final Problem problem;
  private final @Nullable String detail;

  public UnusableStoreException(Problem problem) {
    this(problem, null);
  }

  /** Creates an exception. The optional detail is logged and must not contain application data. */
  public UnusableStoreException(Problem problem, @Nullable String detail) {
    super(problem.code() + " " + problem.message());
    this.problem = problem;
    this.detail = detail;
  }

  public Problem problem() {
    return problem;
  }

  public Optional<String> detail() {
    return Optional.ofNullable(detail);
  }
}
