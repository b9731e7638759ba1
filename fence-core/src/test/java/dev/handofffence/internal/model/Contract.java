package dev.handofffence.internal.model;

import dev.handofffence.internal.model.Tables.Reason;

/** The provider safety and maximum attempts of the modeled job. */
record Contract(Safety safety, int attempts) {

  /** Determines what follows an ambiguous outcome. */
  enum Safety {
    IDEMPOTENT(true, Reason.AMBIGUOUS_OUTCOME),
    PROVIDER_KEYED(true, Reason.AMBIGUOUS_OUTCOME),
    RECONCILE_BEFORE_RETRY(false, Reason.RECONCILIATION_REQUIRED),
    MANUAL_RESOLUTION(false, Reason.MANUAL_RESOLUTION);

    /**
     * Whether the provider call can be repeated with the same provider key without a second effect.
     */
    final boolean isRepeatable;

    /** The reason with which an ambiguous job is suspended. */
    final Reason suspendReason;

    Safety(boolean isRepeatable, Reason suspendReason) {
      this.isRepeatable = isRepeatable;
      this.suspendReason = suspendReason;
    }
  }

  boolean isRepeatable() {
    return safety.isRepeatable;
  }
}
