package dev.handofffence.test;

import java.time.Duration;
import java.util.List;
import java.util.UUID;

/**
 * A stand-in for the provider, such as a {@link FakeProvider} or a {@link ProviderProxy}, at which
 * {@link TestWorker#verifyFailureModes} records an executor's calls and injects faults into them. A
 * <em>scenario</em> is a test case that injects one fault.
 */
interface ObservedProvider {

  /** Records the provider's calls in {@code run} while an action runs. */
  void observe(ScenarioRun run, Runnable action);

  /** Returns the scenarios that follow a successful run without faults. */
  List<FaultScenario> scenarios(Faults faults, ScenarioResult baseline);

  /**
   * Returns the scenarios for a call that carries several jobs. Their faults occur at the provider.
   */
  default List<FaultScenario> batchScenarios() {
    return List.of();
  }

  /** Returns the provider's own responses to a job's effects, if the stand-in knows them. */
  default List<?> responsesTo(UUID providerKey) {
    return List.of();
  }

  /** Returns further scenarios that the executor's behavior in a passed scenario calls for. */
  default List<FaultScenario> variants(ScenarioRun passed) {
    return List.of();
  }

  /** Returns how much time must pass before another lookup can find more. */
  default Duration listingDelay() {
    return Duration.ZERO;
  }

  /** Explains what to do about an executor whose calls do not arrive here. */
  String describeMissingCall();
}
