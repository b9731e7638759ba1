/**
 * The worker's database operations. {@code DispatchPoller} finds due jobs. {@code Leases} claims
 * them, renews their leases and records their outcomes. {@code Reviews} brings overdue jobs up to
 * date.
 *
 * <p>Threads and calls of application code belong in {@code worker}.
 */
@NullMarked
package dev.handofffence.internal.claim;

import org.jspecify.annotations.NullMarked;
