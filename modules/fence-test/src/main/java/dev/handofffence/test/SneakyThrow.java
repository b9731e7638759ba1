package dev.handofffence.test;

/**
 * Throws checked exceptions without declaring them, to simulate failures of a provider's client.
 */
final class SneakyThrow {

  private SneakyThrow() {}

  /** Always throws. The return type lets callers write {@code throw}. */
  @SuppressWarnings("unchecked") // the cast is erased
  static <X extends Exception> RuntimeException thrown(Exception exception) throws X {
    throw (X) exception;
  }
}
