package dev.handofffence.test;

import dev.handofffence.ProviderSafety;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Observes a {@link FakeProvider}, which the executor calls instead of its client. */
record ObservedFake(DefaultFakeProvider<?> provider, StoreTime storeTime, Duration listingDelay)
    implements ObservedProvider {

  @Override
  public void observe(ScenarioRun run, Runnable action) {
    storeTime.attach(provider);
    provider.withBehavior(run::called, action);
  }

  @Override
  public List<FaultScenario> scenarios(Faults faults, ScenarioResult baseline) {
    ExceptionMappings.check(baseline.run(), provider);
    List<FaultScenario> scenarios = new ArrayList<>(faults.aroundTheCall(baseline.run()));
    scenarios.addAll(faults.duringTheCall(provider.ambiguousFailures()));
    scenarios.addAll(provider.declineScenarios());
    if (baseline.contract().providerSafety() == ProviderSafety.PROVIDER_KEYED
        && provider.isKeyed()) {
      scenarios.add(Faults.keyExpiry(storeTime, provider.keyLifetime()));
    }
    return scenarios;
  }

  @Override
  public List<FaultScenario> batchScenarios() {
    List<FaultScenario> scenarios = new ArrayList<>(Faults.errors(provider.ambiguousFailures()));
    scenarios.addAll(provider.declineScenarios());
    scenarios.add(provider.omissionScenario());
    return scenarios;
  }

  @Override
  public List<?> responsesTo(UUID providerKey) {
    return provider.effectsOf(providerKey);
  }

  @Override
  public String describeMissingCall() {
    return "has not called this FakeProvider: use its call(key) instead of the provider's client";
  }
}
