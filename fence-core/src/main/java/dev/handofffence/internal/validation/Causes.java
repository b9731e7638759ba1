package dev.handofffence.internal.validation;

import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Walks the causes of an exception. The walk is bounded, because the chain can be cyclic. */
public final class Causes {

  private static final int LIMIT = 100;

  private Causes() {}

  /** Returns the exception itself, followed by its causes. Empty for null. */
  public static Stream<Throwable> of(@Nullable Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(LIMIT);
  }
}
