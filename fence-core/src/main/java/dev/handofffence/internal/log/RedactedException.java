package dev.handofffence.internal.log;

import dev.handofffence.ErrorRedactor;
import java.util.IdentityHashMap;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A copy of an exception chain with redacted messages. Each message starts with the class name of
 * the original exception.
 */
final class RedactedException extends RuntimeException {

  private static final long serialVersionUID = 1;

  /** The maximum number of exceptions to copy, including causes and suppressed exceptions. */
  private static final int MAX_EXCEPTIONS = 100;

  private final @Nullable String text;

  RedactedException(Throwable original, @Nullable String text) {
    super(original.getClass().getName() + (text == null ? "" : ": " + text));
    this.text = text;
    setStackTrace(new StackTraceElement[0]);
  }

  /** Returns the exception itself if the redactor changes no message, and otherwise a copy. */
  static Throwable of(Throwable error, ErrorRedactor redactor) {
    IdentityHashMap<Throwable, RedactedException> copies = new IdentityHashMap<>();
    Throwable copy = copy(error, redactor, copies);
    boolean isUnchanged =
        copies.size() < MAX_EXCEPTIONS
            && copies.entrySet().stream()
                .allMatch(
                    entry -> Objects.equals(entry.getKey().getMessage(), entry.getValue().text));
    return isUnchanged ? error : copy;
  }

  private static Throwable copy(
      Throwable error,
      ErrorRedactor redactor,
      IdentityHashMap<Throwable, RedactedException> copies) {
    RedactedException copy = new RedactedException(error, redactor.redact(error));
    copy.setStackTrace(error.getStackTrace());
    copies.put(error, copy);
    Predicate<Throwable> isNew =
        next -> copies.size() < MAX_EXCEPTIONS && !copies.containsKey(next);
    Stream.ofNullable(error.getCause())
        .filter(isNew)
        .forEach(cause -> copy.initCause(copy(cause, redactor, copies)));
    Stream.of(error.getSuppressed())
        .filter(isNew)
        .forEach(suppressed -> copy.addSuppressed(copy(suppressed, redactor, copies)));
    return copy;
  }

  /** Returns the redacted message without the class name. */
  @Nullable String text() {
    return text;
  }

  /**
   * Omits the name of this class, so that a stack trace looks like that of the original exception.
   */
  @Override
  @SuppressWarnings("OverrideThrowableToString")
  public String toString() {
    return String.valueOf(getMessage());
  }
}
