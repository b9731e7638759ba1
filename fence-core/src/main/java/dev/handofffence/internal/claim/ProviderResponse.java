package dev.handofffence.internal.claim;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * What an attempt observed about the health of its provider.
 *
 * @param failed whether the send counts as a failure for the circuit breaker
 * @param retryAfter how long to delay the provider's jobs after a throttled attempt, or null.
 *     Throttling does not affect the circuit breaker.
 */
public record ProviderResponse(Claim claim, boolean failed, @Nullable Duration retryAfter) {}
