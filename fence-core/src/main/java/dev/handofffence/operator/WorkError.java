package dev.handofffence.operator;

import dev.handofffence.Provisional;
import dev.handofffence.tools.PermitView;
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
   * {@return the number of the failed call} For an attempt, this is its {@linkplain
   * PermitView#leaseGeneration lease generation}. Calls of a completion callback or reconciler are
   * numbered from 1. If a webhook or a reconciler has reported a result that {@linkplain
   * ErrorSource#RESULT could not be stored as it was}, the error belongs to no attempt, and its
   * number is 0.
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
