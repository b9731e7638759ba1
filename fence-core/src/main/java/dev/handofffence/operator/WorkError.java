package dev.handofffence.operator;

import dev.handofffence.Provisional;
import java.time.Instant;

/**
 * A stored exception. Its message and stack trace are application data, like the job's payload. If
 * the application has configured an {@link dev.handofffence.ErrorRedactor}, messages are redacted
 * before they are stored.
 *
 * <p>Immutable, and compared by value. {@code toString()} omits application data.
 */
@Provisional
public interface WorkError {
  /** {@return when it was stored, by the database clock} */
  Instant recordedAt();

  /** {@return the kind of component that threw it} */
  ErrorSource source();

  /**
   * {@return identifies the failed call} For an attempt, this is its {@linkplain
   * PermitView#leaseGeneration lease generation}. Calls of a completion callback or reconciler are
   * numbered from 1. It is 0 for the {@linkplain ErrorSource#RESULT error about a result} that a
   * webhook or a reconciler has reported.
   */
  int number();

  /** {@return the fully qualified class name} */
  String exceptionClass();

  /** {@return the redacted message, up to 1,000 characters; empty if there is none} */
  String message();

  /**
   * {@return the redacted stack trace with causes: up to 30 lines per exception and 16,000
   * characters in total}
   */
  String stackTrace();
}
