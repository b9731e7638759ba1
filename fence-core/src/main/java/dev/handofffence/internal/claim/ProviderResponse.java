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
    /**
     * The send failed, but can safely be repeated. A circuit breaker that the application has
     * declared counts it, but the library's default one does not.
     */
    FAILED,
    /** A send that cannot safely be repeated was ambiguous. Every circuit breaker counts it. */
    FAILED_UNREPEATABLE,
    /** The provider requested a delay, which starts a hold and does not affect the circuit. */
    THROTTLED,
    /**
     * The attempt failed before its send, so no circuit breaker counts it. If it was the probe, the
     * job that tests whether the provider has recovered, the circuit stays open for its cooldown.
     */
    FAILED_BEFORE_SEND,
    /**
     * The worker could not decode the payload or create the executor. Like {@link #NOT_SENT}, but
     * the claim also stops counting against the provider's rate limit.
     */
    NOT_STARTED,
    /**
     * The attempt neither sent nor failed. If it was the probe, the next probe can start at once.
     */
    NOT_SENT
  }
}
