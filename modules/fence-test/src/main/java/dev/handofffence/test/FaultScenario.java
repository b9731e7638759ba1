package dev.handofffence.test;

/**
 * A fault injected once, into a job's first attempt.
 *
 * @param description describes the fault, completing "Seen when ..."
 * @param expectation the acceptable final states
 * @param disablesScope whether the fault disables the scope
 */
record FaultScenario(
    String description, Point point, Fault fault, Expectation expectation, boolean disablesScope) {

  FaultScenario(String description, Point point, Fault fault, Expectation expectation) {
    this(description, point, fault, expectation, false);
  }

  /** Injects the fault. An exception propagates to the executor. */
  @FunctionalInterface
  interface Fault {
    void inject(WatchedAttempt attempt) throws Exception;
  }

  /** The acceptable results after a fault. */
  enum Expectation {
    /** The job succeeds, or is suspended if its effect cannot be repeated safely. */
    SUCCESS,
    /** Any state that is consistent with the provider's effects. */
    ANY
  }
}
