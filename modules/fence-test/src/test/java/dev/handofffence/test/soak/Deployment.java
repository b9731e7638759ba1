package dev.handofffence.test.soak;

import static dev.handofffence.ProviderSafety.IDEMPOTENT;
import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;

import dev.handofffence.Provider;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** One contract of the application, and the endpoints that its releases can call. */
final class Deployment {

  final String name;
  final List<Endpoint> endpoints;

  /** Whether new workers register a batch callback instead of a callback for single jobs. */
  volatile boolean batchesCallbacks;

  private final boolean hasReconciler;
  private Endpoint endpoint;
  private final Set<String> scopesThatRan = new HashSet<>();

  private Deployment(String name, boolean hasReconciler, Endpoint... endpoints) {
    this.name = name;
    this.endpoints = List.of(endpoints);
    this.hasReconciler = hasReconciler;
    this.endpoint = endpoints[0];
  }

  static List<Deployment> all() {
    Endpoint idempotent = Endpoint.of(IDEMPOTENT);
    Endpoint keyed = Endpoint.of(PROVIDER_KEYED);
    Endpoint reconciled = Endpoint.of(RECONCILE_BEFORE_RETRY);
    Endpoint manual = Endpoint.of(MANUAL_RESOLUTION);
    Endpoint brief = keyed.withWindow(Duration.ofHours(2));
    return List.of(
        new Deployment("idempotent", true, idempotent),
        new Deployment("keyed", true, keyed),
        new Deployment("keyed-without-reconciler", false, keyed),
        new Deployment("reconciled", true, reconciled),
        new Deployment("manual", false, manual),
        new Deployment("changing", true, keyed, brief, idempotent, reconciled, manual),
        moving("moving-keyed", keyed),
        moving("moving-reconciled", reconciled));
  }

  private static Deployment moving(String name, Endpoint first) {
    return new Deployment(
        name, true, first, first.at("first", "subsidiary"), first.at("second", "main"));
  }

  /** Returns whether all releases have the given provider safety. */
  boolean isAlways(ProviderSafety safety) {
    return endpoints.stream().allMatch(each -> each.safety() == safety);
  }

  synchronized Endpoint endpoint() {
    return endpoint;
  }

  /** Returns whether the current release has a reconciler. */
  synchronized boolean reconciles() {
    return hasReconciler && endpoint.safety() != MANUAL_RESOLUTION;
  }

  /** Changes the endpoint of new workers. Workers that are running keep theirs. */
  synchronized void release(Endpoint next) {
    if (!next.equals(endpoint)) {
      endpoint = next;
      scopesThatRan.clear();
    }
  }

  /** Notes a claim that will survive the next failover. */
  synchronized void noteClaim(Endpoint used, String scope) {
    if (used.equals(endpoint)) {
      scopesThatRan.add(scope);
    }
  }

  /** Returns whether the store will know after a failover that a scope has used this release. */
  synchronized boolean hasRunIn(String scope) {
    return scopesThatRan.contains(scope);
  }

  /** Returns the contract of the current release. All other settings are the defaults. */
  synchronized WorkContract<String, String> contract() {
    WorkContract<String, String> contract =
        WorkContract.of(name, String.class, String.class, endpoint.safety())
            .provider(Provider.named(name + "-at-" + endpoint.provider()));
    return endpoint.window().isZero() ? contract : contract.idempotencyWindow(endpoint.window());
  }
}
