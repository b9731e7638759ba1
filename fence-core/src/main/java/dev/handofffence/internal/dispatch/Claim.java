package dev.handofffence.internal.dispatch;

import java.util.Objects;
import java.util.UUID;

/**
 * One lease of a Work, named exactly: what its holder proves with everything that it writes. The
 * epoch is that of the runtime.
 *
 * @param scopeKey the key of the scope, computed once
 * @param leaseGeneration the fencing token: grows with every claim of the Work
 * @param attempt number of the attempt; one that does not count is given out again
 */
public record Claim(
    String scope, long scopeKey, UUID workId, int leaseGeneration, int attempt, UUID leaseOwner) {

  /** Refuses missing values. */
  public Claim {
    Objects.requireNonNull(scope, "scope");
    Objects.requireNonNull(workId, "workId");
    Objects.requireNonNull(leaseOwner, "leaseOwner");
  }
}
