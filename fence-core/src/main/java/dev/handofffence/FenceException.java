package dev.handofffence;

import java.io.Serial;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A misuse or an infrastructure failure that has an entry in the diagnostics catalog.
 *
 * <p>The message is the catalog's fixed text, sometimes followed by what was detail (limits,
 * counts, names of settings). It never holds payloads, identifiers of the application, SQL or
 * server text; those of a cause stay in the cause.
 */
public class FenceException extends IllegalStateException {

  @Serial private static final long serialVersionUID = 1L;

  /** The entry of the catalog. */
  private final Problem problem;

  /**
   * Makes one of which nothing more is known.
   *
   * @param problem the entry of the catalog
   */
  public FenceException(Problem problem) {
    this(problem, null, null);
  }

  /**
   * Makes one with what was detail.
   *
   * @param problem the entry of the catalog
   * @param detail limits, counts or names of settings; never anything of the application's
   */
  public FenceException(Problem problem, @Nullable String detail) {
    this(problem, detail, null);
  }

  /**
   * Makes one with what was detail and what is behind it.
   *
   * @param problem the entry of the catalog
   * @param detail limits, counts or names of settings; never anything of the application's
   * @param cause the failure behind it, if there is one
   */
  public FenceException(Problem problem, @Nullable String detail, @Nullable Throwable cause) {
    super(message(problem, detail), cause);
    this.problem = problem;
  }

  /** {@return the catalog entry that says what to do} */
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
