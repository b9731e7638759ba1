/**
 * The worker's database operations. {@code DispatchPoller} finds due jobs. {@code Leases} claims
 * them, renews their leases and records their outcomes. {@code TransitionRulesSql} defines the
 * state that follows each outcome.
 */
@NullMarked
package dev.handofffence.internal.dispatch;

import org.jspecify.annotations.NullMarked;
