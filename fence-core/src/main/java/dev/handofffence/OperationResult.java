package dev.handofffence;

import java.util.Objects;

/**
 * The result of a call that the library can reject: either a value or a {@link Problem}. Immutable.
 *
 * <p>A rejection here comes from the library, not from a provider. Expected rejections, such as a
 * handoff after the lease has expired, are returned as a {@link Failure}. Misuse and infrastructure
 * failures are thrown as exceptions.
 *
 * @param <T> the value type
 */
public sealed interface OperationResult<T> {

  /**
   * A successful result.
   *
   * @param <T> the value type
   * @param value the operation's value
   */
  record Success<T>(T value) implements OperationResult<T> {
    /**
     * Creates a successful result.
     *
     * @param value a non-null value
     */
    public Success {
      Objects.requireNonNull(value, "value");
    }
  }

  /**
   * A rejection. The operation made no changes unless its documentation states otherwise.
   *
   * @param <T> the value type
   * @param problem the reason for the rejection
   */
  record Failure<T>(Problem problem) implements OperationResult<T> {
    /**
     * Creates a rejection.
     *
     * @param problem a non-null reason
     */
    public Failure {
      Objects.requireNonNull(problem, "problem");
    }
  }

  /**
   * {@return a successful result}
   *
   * @param <T> the value type
   * @param value the operation's value
   */
  static <T> OperationResult<T> success(T value) {
    return new Success<>(value);
  }

  /**
   * {@return a rejection}
   *
   * @param <T> the value type
   * @param problem the reason for the rejection
   */
  static <T> OperationResult<T> failure(Problem problem) {
    return new Failure<>(problem);
  }

  /** {@return whether the operation succeeded} */
  default boolean isSuccess() {
    return this instanceof Success;
  }

  /**
   * {@return the value of a successful result}
   *
   * @throws FenceException with the reason if the operation was rejected
   */
  default T orElseThrow() {
    if (this instanceof Success<T> success) {
      return success.value();
    }
    throw new FenceException(((Failure<T>) this).problem());
  }
}
