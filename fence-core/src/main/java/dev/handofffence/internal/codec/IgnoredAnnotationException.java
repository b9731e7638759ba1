package dev.handofffence.internal.codec;

import java.io.Serial;

/**
 * Reports an annotation of Jackson 2 that Jackson 3 would ignore. Unlike Jackson's own exceptions,
 * it never quotes a value, so its message may be logged.
 */
final class IgnoredAnnotationException extends RuntimeException {

  @Serial private static final long serialVersionUID = 1L;

  IgnoredAnnotationException(String message) {
    super(message);
  }
}
