package dev.handofffence.internal.claim;

/**
 * The status of an unexpired lease, as returned by a renewal.
 *
 * @param remainingNanos the time until the lease expires. To compute the expiry time, add this
 *     value to a {@link System#nanoTime} from before the renewal. The worker then never
 *     overestimates the time left.
 * @param cancelRequested whether cancellation of the job was requested
 */
public record Lease(long remainingNanos, boolean cancelRequested) {}
