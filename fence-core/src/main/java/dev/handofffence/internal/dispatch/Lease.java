package dev.handofffence.internal.dispatch;

/**
 * The status of an unexpired lease, as returned by a renewal.
 *
 * @param remainingNanos the time until the lease expires. Add it to a {@link System#nanoTime} from
 *     before the renewal, so that the worker never overestimates the lease.
 * @param cancelRequested whether cancellation of the job was requested
 */
public record Lease(long remainingNanos, boolean cancelRequested) {}
