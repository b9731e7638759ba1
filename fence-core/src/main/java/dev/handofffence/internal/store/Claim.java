package dev.handofffence.internal.store;

import java.util.UUID;

/**
 * Identifies one claim of a job. The worker can renew the lease, perform a handoff or end the
 * attempt only while the job still has this lease generation and lease owner.
 *
 * @param scopeKey the 64-bit hash of the scope's name, by which tables refer to the scope
 * @param leaseGeneration the fencing token, incremented by every claim of the job
 * @param attempt the attempt number. The next claim reuses it if this attempt does not count toward
 *     the retry policy's maximum, for example after a snooze.
 * @param leaseOwner the ID of the worker
 */
public record Claim(
    String scope, long scopeKey, UUID workId, int leaseGeneration, int attempt, UUID leaseOwner) {

  /** Omits the scope, which may identify a customer. */
  @Override
  public String toString() {
    return "Claim[workId=" + workId + ", leaseGeneration=" + leaseGeneration + "]";
  }
}
