package dev.handofffence.benchmarks.fence;

import dev.handofffence.ProviderSafety;

/** What an executor does before its effect. */
public enum Execution {
  /** Nothing: the effect follows the permit. */
  PLAIN(ProviderSafety.IDEMPOTENT),
  /**
   * Nothing, with a permit that no worker gets ahead of a free place. The job ends without an
   * effect: without a handoff a success would not be believed.
   */
  STRICT(ProviderSafety.RECONCILE_BEFORE_RETRY),
  /** An application transaction without the fence, to compare the next one with. */
  TRANSACTION(ProviderSafety.IDEMPOTENT),
  /** The same transaction as a handoff. */
  HANDOFF(ProviderSafety.PROVIDER_KEYED);

  private final ProviderSafety safety;

  Execution(ProviderSafety safety) {
    this.safety = safety;
  }

  boolean hasTransaction() {
    return this == TRANSACTION || this == HANDOFF;
  }

  ProviderSafety safety() {
    return safety;
  }
}
