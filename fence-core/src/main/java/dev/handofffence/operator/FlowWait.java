package dev.handofffence.operator;

import java.time.Instant;
import java.util.Optional;

/**
 * Why flow control prevents jobs from being claimed.
 *
 * @param reason the cause of the wait
 * @param until when the next job can be claimed; empty for a pause or a concurrency limit
 */
public record FlowWait(Reason reason, Optional<Instant> until) {

  /** The cause of a wait. */
  public enum Reason {
    /** An operator has paused the provider, contract or scope. */
    PAUSED,
    /** The circuit breaker is open. */
    CIRCUIT_OPEN,
    /** The provider requested a delay, as with a {@code Retry-After} header. */
    THROTTLED,
    /** The rate limit has been reached. */
    RATE_LIMIT,
    /** The concurrency limit has been reached. */
    CONCURRENCY_LIMIT
  }
}
