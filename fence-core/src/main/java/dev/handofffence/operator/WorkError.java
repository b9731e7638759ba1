package dev.handofffence.operator;

import java.time.Instant;

/**
 * A stored exception. Its message and stack trace are application data, like {@link WorkContent}.
 *
 * @param recordedAt when it was stored, by the database clock
 * @param source the code that threw it
 * @param number the lease generation of the attempt, or the number of the callback or reconciler
 *     call, starting at 1
 * @param exceptionClass the fully qualified class name
 * @param message the redacted message, up to 1,000 characters; empty if there is none
 * @param stackTrace the redacted stack trace with causes: up to 30 lines per exception and 16,000
 *     characters in total
 */
public record WorkError(
    Instant recordedAt,
    ErrorSource source,
    int number,
    String exceptionClass,
    String message,
    String stackTrace) {

  /** Omits application data. */
  @Override
  public String toString() {
    return "WorkError[" + source + " " + number + ", " + exceptionClass + "]";
  }
}
