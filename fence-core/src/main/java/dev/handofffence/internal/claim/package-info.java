/**
 * The worker's database operations. {@code DispatchPoller} finds due jobs. {@code Leases} claims
 * them, renews their leases and records their outcomes. {@code Reviews} brings overdue jobs up to
 * date.
 */
@NullMarked
package dev.handofffence.internal.claim;

import org.jspecify.annotations.NullMarked;
