package dev.handofffence.test.soak;

import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkContract;
import java.time.Duration;
import java.util.Optional;

/** What the application's current release declares for one contract. */
final class Deployment {

  /** The lease is so long that it expires only when the test advances the simulated time. */
  static final Duration LEASE = Duration.ofMinutes(30);

  static final RetryPolicy RETRY_POLICY =
      RetryPolicy.during(Duration.ofDays(1)).backoff(Duration.ofMinutes(20), Duration.ofHours(1));

  final String name;
  final boolean hasReconciler;
  Terms terms;
  boolean hasCallback = true;

  /** The simulated time at which a worker with the callback last started. */
  Optional<Duration> callbackDeclaredAt = Optional.empty();

  Deployment(String name, Terms terms, boolean hasReconciler) {
    this.name = name;
    this.terms = terms;
    this.hasReconciler = hasReconciler;
  }

  WorkContract<String, String> contract() {
    WorkContract<String, String> contract =
        WorkContract.of(name, String.class, String.class, terms.safety())
            .leaseDuration(LEASE)
            .retryPolicy(RETRY_POLICY);
    return terms.window().isZero() ? contract : contract.idempotencyWindow(terms.window());
  }
}
