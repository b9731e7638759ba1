package dev.handofffence.tools;

import dev.handofffence.Provisional;
import dev.handofffence.operator.WorkOperator;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * A summary of one contract's attempts that failed for the same reason, as listed in {@link
 * WorkStatistics}. Contains no exception messages.
 *
 * <p>Immutable, and compared by value.
 */
@Provisional
public interface ErrorGroup {
  /** {@return the contract name} */
  String contract();

  /**
   * {@return the code with which the attempts ended} Statistics are stored in fixed time intervals,
   * each with up to 50 distinct errors per contract. Further errors share the code {@code (other)}.
   */
  String code();

  /** {@return the class of the exception, if there was one} */
  Optional<String> exceptionClass();

  /**
   * {@return whether the executor reported a rejection or a permanent failure, as opposed to a
   * retryable or ambiguous error}
   */
  boolean isDeclined();

  /** {@return the number of attempts in the period that the statistics cover} */
  long attempts();

  /**
   * {@return when the error first occurred} If the error has kept recurring at least every 15
   * minutes, this time can be earlier than the period that the statistics cover.
   */
  Instant firstAt();

  /** {@return the last occurrence} */
  Instant lastAt();

  /**
   * {@return the ID of a recently affected job} Unless that job has been removed, {@link
   * WorkOperator#errors} returns its exceptions.
   */
  UUID latestWorkId();
}
