package dev.handofffence.spring;

import dev.handofffence.FenceException;
import java.io.Serial;
import org.jspecify.annotations.Nullable;

/** A configuration error with a suggested fix. */
final class SetupException extends IllegalStateException {

  @Serial private static final long serialVersionUID = 1L;

  /** What is wrong. */
  private final String problem;

  /** The suggested fix. */
  private final String fix;

  SetupException(String problem, String fix) {
    this(problem, fix, null);
  }

  /**
   * When an application fails to start, {@code FenceFailureAnalyzer} prints the problem and the fix
   * separately. A failed test shows only the exception, so the message contains both.
   */
  SetupException(String problem, String fix, @Nullable Throwable cause) {
    super(problem + " " + fix, cause);
    this.problem = problem;
    this.fix = fix;
  }

  /**
   * Explains that a worker has refused its configuration, such as a mocked queue or a connection
   * pool that is too small. Both are common in tests that run no jobs, so the fix also says how to
   * turn the worker off.
   */
  static SetupException ofWorker(FenceException refusal) {
    return new SetupException(
        "The worker cannot start: " + refusal.getMessage() + ".",
        "Correct this, or set fence.worker.enabled=false if no jobs need to run, as in a test with a mocked queue or a small pool.",
        refusal);
  }

  String problem() {
    return problem;
  }

  String fix() {
    return fix;
  }
}
