package dev.handofffence.internal.codec;

import java.io.Serial;

/**
 * Reports why the JSON codec refuses a class or a value. Unlike Jackson's own exceptions, it never
 * quotes a value, so its message may be logged.
 */
final class UnsupportedValueException extends RuntimeException {

  @Serial private static final long serialVersionUID = 1L;

  UnsupportedValueException(String message) {
    super(message);
  }
}
