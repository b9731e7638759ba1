package dev.handofffence.operator;

import java.time.Instant;

/**
 * A stored exception. Its message and stack trace are application data, like the job's payload. If
 * the application has configured an {@link dev.handofffence.ErrorRedactor}, messages are redacted
 * before they are stored.
 *
 * @param recordedAt when it was stored, by the database clock
 * @param source the kind of component that threw it
 * @param number identifies the failed call. For an attempt, this is its lease generation. Calls of
 *     a completion callback or reconciler are numbered from 1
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
