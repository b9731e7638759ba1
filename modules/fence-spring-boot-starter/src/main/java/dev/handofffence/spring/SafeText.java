package dev.handofffence.spring;

import dev.handofffence.FenceException;

/** Describes an exception for the log, without text that may contain application data. */
final class SafeText {

  private SafeText() {}

  static String of(Exception failure) {
    return failure.getClass() == FenceException.class
        ? String.valueOf(failure.getMessage())
        : failure.getClass().getName();
  }
}
