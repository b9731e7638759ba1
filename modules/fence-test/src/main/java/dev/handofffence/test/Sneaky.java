package dev.handofffence.test;

/** Throws what the application's code would see from its own database or provider. */
final class Sneaky {

  private Sneaky() {}

  /** Returns nothing: the type lets the caller write {@code throw}. */
  @SuppressWarnings("unchecked") // erased: any exception passes
  static <X extends Exception> RuntimeException thrown(Exception exception) throws X {
    throw (X) exception;
  }
}
