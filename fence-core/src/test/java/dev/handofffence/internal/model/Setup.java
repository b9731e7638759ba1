package dev.handofffence.internal.model;

import java.util.EnumSet;
import java.util.Set;

/**
 * The configuration of one model checker run: the job's contract, the enabled features, and the
 * limits that keep the number of states finite.
 *
 * @param claims the maximum number of claims
 * @param faults the maximum number of lost responses, worker crashes and server crashes
 */
record Setup(Contract contract, int claims, int faults, Set<Feature> features) {

  /** Optional features of the model. */
  enum Feature {
    /** The executor calls the fence before it sends. */
    FENCE,
    /** The job has a deadline, which may pass. */
    DEADLINE,
    /** The provider may forget the idempotency key of an ambiguous job. */
    KEY_EXPIRY,
    /** The application may cancel the job, and an operator may retry it. */
    COMMANDS,
    /** The scope may be disabled. */
    DISABLING,
    /** An operator may rotate the epoch and then release the job. */
    ROTATION,
    /** A failover may lose commits without changing the epoch. */
    FAILOVER,
    /**
     * A failover may occur that keeps all data. An operator can then confirm that none was lost.
     */
    LOSSLESS_FAILOVER,
    /** The job is enqueued with a start time in the future. */
    START_TIME,
    /** An operator may wrongly declare that the effect did not happen or that no data was lost. */
    MISTAKES,
    /**
     * The reconciler may answer {@code notFound} although a request has had, or will have, an
     * effect.
     */
    SLOW_PROVIDER,
    /**
     * The reconciler may answer {@code ruledOut} although a request has had, or will have, an
     * effect.
     */
    FALSE_RULED_OUT,
    /** The reconciler may find an operation that is still processing. */
    PENDING_LOOKUPS,
    /** The provider may take back the only operation of a job that is unsafe to repeat. */
    REVERSALS,
    /** An operator may get the provider's record, and release the job on it at any later time. */
    REPORTS,
    /** The store may be restored from a backup. */
    RESTORE
  }

  static Setup of(Contract.Safety safety, int claims, int faults, Feature... features) {
    Set<Feature> set = EnumSet.noneOf(Feature.class);
    set.addAll(Set.of(features));
    return new Setup(new Contract(safety, 2), claims, faults, set);
  }

  boolean has(Feature feature) {
    return features.contains(feature);
  }

  @Override
  public String toString() {
    return "%s, %d claims, %d faults, %s".formatted(contract.safety(), claims, faults, features);
  }
}
