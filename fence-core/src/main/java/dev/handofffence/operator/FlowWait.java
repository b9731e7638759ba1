package dev.handofffence.operator;

import dev.handofffence.Provisional;
import java.time.Instant;
import java.util.Optional;

/**
 * Why flow control prevents jobs from being claimed.
 *
 * <p>Immutable, and compared by value.
 */
@Provisional
public interface FlowWait {
  /** {@return the cause of the wait} */
  Reason reason();

  /** {@return when the next job can be claimed; empty for a pause or a concurrency limit} */
  Optional<Instant> until();

  /** The cause of a wait. */
  @Provisional
  enum Reason {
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
