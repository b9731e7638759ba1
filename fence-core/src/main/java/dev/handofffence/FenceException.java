package dev.handofffence;

import java.io.Serial;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Thrown for API misuse and infrastructure failures. {@link #problem()} identifies the failure by
 * its entry in the catalog of diagnostic codes.
 *
 * <p>The message normally consists of the diagnostic code, a summary, the optional {@code detail}
 * argument and a suggested fix. A detail that ends with a period is treated as a complete
 * explanation and replaces the summary and the fix. For {@link Problem#INVALID_REQUEST}, the detail
 * replaces them even without a final period.
 *
 * <p>The message never contains payloads, keys, scopes, SQL or server messages. The cause may
 * contain them.
 */
public class FenceException extends IllegalStateException {

  @Serial private static final long serialVersionUID = 1L;

  /** The diagnostics catalog entry. */
  private final Problem problem;

  /**
   * Creates an exception with the problem's standard message.
   *
   * @param problem the catalog entry
   */
  public FenceException(Problem problem) {
    this(problem, null, null);
  }

  /**
   * Creates an exception with a detail message.
   *
   * @param problem the catalog entry
   * @param detail what went wrong, without application data
   */
  public FenceException(Problem problem, @Nullable String detail) {
    this(problem, detail, null);
  }

  /**
   * Creates an exception with a detail message and a cause.
   *
   * @param problem the catalog entry
   * @param detail what went wrong, without application data
   * @param cause the underlying failure, or null
   */
  public FenceException(Problem problem, @Nullable String detail, @Nullable Throwable cause) {
    super(message(problem, detail), cause);
    this.problem = problem;
  }

  /** {@return the catalog entry that describes this failure and its fix} */
  public final Problem problem() {
    return problem;
  }

  private static String message(Problem problem, @Nullable String detail) {
    Objects.requireNonNull(problem, "problem");
    if (detail == null) {
      return problem.code() + " " + problem.message() + " " + problem.fix();
    }
    if (problem == Problem.INVALID_REQUEST || detail.endsWith(".")) {
      return problem.code() + " " + detail;
    }
    String summary = problem.message().substring(0, problem.message().length() - 1);
    return problem.code() + " " + summary + ": " + detail + ". " + problem.fix();
  }
}
