package dev.handofffence.test;

import java.util.List;

/**
 * The place where {@link TestWorker#verifyFailureModes} sees an executor's calls and fails them.
 */
interface ObservedProvider {

  /** Records the provider's calls in {@code run} while an action runs. */
  void observe(ScenarioRun run, Runnable action);

  /** Returns the scenarios that follow a successful run without faults. */
  List<FaultScenario> scenarios(Faults faults, ScenarioResult baseline);

  /** Returns further scenarios that the executor's behavior in a passed scenario calls for. */
  default List<FaultScenario> variants(ScenarioRun passed) {
    return List.of();
  }

  /** Explains what to do about an executor whose calls do not arrive here. */
  String describeMissingCall();
}
