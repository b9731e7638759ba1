package dev.handofffence;

/**
 * Declares whether a provider call is safe to repeat, which determines how ambiguous outcomes are
 * handled (protocol section 5).
 */
public enum ProviderSafety {
  /** Repeating the call is harmless. Ambiguous outcomes are retried. */
  IDEMPOTENT,
  /**
   * The provider deduplicates calls by {@link Work#providerKey}. Ambiguous outcomes are retried
   * with the same key, within the {@linkplain WorkContract#idempotencyWindow(java.time.Duration)
   * idempotency window}, which the contract must declare.
   */
  PROVIDER_KEYED,
  /**
   * The provider can be queried for the outcome. An ambiguous outcome suspends the job until a
   * {@link WorkReconciler} or an operator resolves it.
   */
  RECONCILE_BEFORE_RETRY,
  /**
   * The outcome cannot be determined automatically. An ambiguous outcome suspends the job until an
   * operator resolves it.
   */
  MANUAL_RESOLUTION
}
