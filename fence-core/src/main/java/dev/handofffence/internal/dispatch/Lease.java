package dev.handofffence.internal.dispatch;

/**
 * The status of an unexpired lease, as returned by a renewal.
 *
 * @param remainingNanos the time until the lease expires. To get a safe local expiry time, add it
 *     to a time taken before the query was sent.
 * @param cancelRequested whether cancellation of the job was requested
 */
public record Lease(long remainingNanos, boolean cancelRequested) {}
