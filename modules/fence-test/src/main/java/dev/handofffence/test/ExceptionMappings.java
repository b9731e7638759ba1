package dev.handofffence.test;

import java.lang.reflect.Modifier;

/**
 * Detects {@code ifThrown} mappings that the scenarios cannot test. A client's base exception
 * usually includes timeouts, but only the test can create one.
 */
final class ExceptionMappings {

  private static final System.Logger LOG = System.getLogger(ExceptionMappings.class.getName());

  private ExceptionMappings() {}

  /** Fails for an abstract type, and warns for any other type that may have subclasses. */
  static void check(Run baseline, FakeProvider<?> provider) {
    if (provider.ambiguousFailures().isEmpty()) {
      baseline.attempts().stream()
          .flatMap(attempt -> attempt.mappedTypes().stream())
          .distinct()
          .forEach(ExceptionMappings::check);
    }
  }

  private static void check(Class<?> type) {
    String message =
        "ifThrown("
            + type.getSimpleName()
            + ") may also match timeouts and server errors, which can follow an effect. Register"
            + " the client's exceptions for those with FakeProvider.mayThrow, so that the mapping is tested.";
    if (Modifier.isAbstract(type.getModifiers())) {
      throw new AssertionError(message);
    } else if (!Modifier.isFinal(type.getModifiers())) {
      LOG.log(System.Logger.Level.WARNING, message);
    }
  }
}
