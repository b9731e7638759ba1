package dev.handofffence.test;

import java.lang.reflect.Modifier;

/**
 * Detects {@code ifThrown} calls that may match too many exceptions. An executor uses {@code
 * ifThrown} to map an exception type to an exit, such as a failure without an effect. That exit is
 * wrong if the type also covers timeouts, after which the effect may have happened. The base
 * exception class of a provider's client usually does cover timeouts.
 *
 * <p>{@link TestWorker#verifyFailureModes} cannot create the client's timeout exceptions itself, so
 * the test must register them with {@link FakeProvider#mayThrow}.
 */
final class ExceptionMappings {

  private static final System.Logger LOG = System.getLogger(ExceptionMappings.class.getName());

  private ExceptionMappings() {}

  /**
   * Checks the exception types that the executor passed to {@code ifThrown} during {@code
   * baseline}, the test run in which no fault is injected. An abstract type fails the test. A
   * concrete type that can have subclasses causes a warning. The check is skipped if the test has
   * registered exceptions with {@code mayThrow}.
   */
  static void check(ScenarioRun baseline, DefaultFakeProvider<?> provider) {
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
            + ") may also match timeouts and server errors, which can occur after an effect. Register"
            + " the client's exceptions for these failures with FakeProvider.mayThrow, so that the mapping is tested."
            + " If the class is your own and never stands for such a failure, declare it final instead.";
    if (Modifier.isAbstract(type.getModifiers())) {
      throw new AssertionError(message);
    } else if (!Modifier.isFinal(type.getModifiers())) {
      LOG.log(System.Logger.Level.WARNING, message);
    }
  }
}
