package dev.handofffence.test.soak;

import static dev.handofffence.ProviderSafety.IDEMPOTENT;
import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;

import dev.handofffence.ProviderSafety;
import java.time.Duration;
import java.util.List;

/**
 * How the provider treats a repeated request. A worker declares the terms of the API that it calls.
 *
 * @param window how long the provider remembers a key; zero unless the requests are keyed
 */
record Terms(ProviderSafety safety, Duration window) {

  static final List<Terms> ALL =
      List.of(
          of(IDEMPOTENT),
          of(PROVIDER_KEYED),
          new Terms(PROVIDER_KEYED, Duration.ofHours(2)),
          of(RECONCILE_BEFORE_RETRY),
          of(MANUAL_RESOLUTION));

  static Terms of(ProviderSafety safety) {
    return new Terms(safety, safety == PROVIDER_KEYED ? Duration.ofHours(24) : Duration.ZERO);
  }

  boolean deduplicates() {
    return safety == IDEMPOTENT || safety == PROVIDER_KEYED;
  }

  @Override
  public String toString() {
    return safety + (window.isZero() ? "" : " " + window);
  }
}
