package dev.handofffence.internal.claim;

import dev.handofffence.internal.store.Claim;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * What an attempt observed about the health of its provider.
 *
 * @param retryAfter how long to delay the provider's jobs after a throttled attempt, or null
 */
public record ProviderResponse(Claim claim, Kind kind, @Nullable Duration retryAfter) {

  /** What a response means for flow control. The lowercase names are used in SQL. */
  public enum Kind {
    /** The provider accepted or rejected the request, which closes its circuit. */
    ANSWERED,
    /** The send failed, but can safely be repeated. Only a declared circuit breaker counts it. */
    FAILED,
    /** A send that cannot safely be repeated was ambiguous. Every circuit breaker counts it. */
    FAILED_UNREPEATABLE,
    /** The provider requested a delay, which starts a hold and does not affect the circuit. */
    THROTTLED,
    /** The attempt failed before its send, which matters only if it was a probe. */
    FAILED_BEFORE_SEND,
    /** The worker could not run the job. Like {@link #NOT_SENT}, but the rate token is returned. */
    NOT_STARTED,
    /** The attempt neither sent nor failed. If it was a probe, the next one can start at once. */
    NOT_SENT
  }
}
