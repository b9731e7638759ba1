package dev.handofffence.test;

/**
 * One thing that goes wrong, once, in the first attempt of a Work.
 *
 * @param when says what goes wrong, as the end of "when"
 * @param end says which ends of the Work are right
 * @param endsTenant whether the tenant can have no Work afterwards
 */
record FaultScenario(String when, Point at, Fault fault, End end, boolean endsTenant) {

  FaultScenario(String when, Point at, Fault fault, End end) {
    this(when, at, fault, end, false);
  }

  /** Makes something go wrong; throws what the application's code sees. */
  @FunctionalInterface
  interface Fault {
    void happen(WatchedAttempt attempt) throws Exception;
  }

  /** Ends that are right for a Work after a failure. */
  enum End {
    /** It succeeds; or it waits for a decision, where the effect must not be repeated. */
    SUCCESS,
    /** It may end in any way that agrees with the provider. */
    ANY
  }
}
