package dev.handofffence.spring;

import java.util.Objects;
import java.util.stream.Stream;

/** Walks the causes of an exception. The walk is bounded, because the chain can be cyclic. */
final class Causes {

  private static final int LIMIT = 100;

  private Causes() {}

  /** Returns the exception itself, followed by its causes. */
  static Stream<Throwable> of(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(LIMIT);
  }
}
