package dev.handofffence.internal.dispatch;

/**
 * The status of an unexpired lease.
 *
 * @param remainingNanos the remaining duration; measure it from before the query was sent
 * @param cancelRequested whether cancellation of the job was requested
 */
public record Lease(long remainingNanos, boolean cancelRequested) {}
