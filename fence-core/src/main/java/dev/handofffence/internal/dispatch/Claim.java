package dev.handofffence.internal.dispatch;

import java.util.UUID;

/**
 * The identity of one lease, which every write by its owner must match.
 *
 * @param leaseGeneration the fencing token, incremented by every claim of the job
 * @param attempt the attempt number; reused after an attempt that does not count
 */
public record Claim(
    String scope, long scopeKey, UUID workId, int leaseGeneration, int attempt, UUID leaseOwner)
    implements LeaseKey {

  /** Omits the scope, which may identify a customer. */
  @Override
  public String toString() {
    return "Claim[workId=" + workId + ", leaseGeneration=" + leaseGeneration + "]";
  }
}
