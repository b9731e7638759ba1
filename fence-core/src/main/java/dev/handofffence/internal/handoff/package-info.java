/**
 * The implementation of the fence. Start reading at {@code HandoffCall}, which performs one
 * handoff. {@code GuardedSend} adds the transaction and the provider call, and {@code Invocation}
 * limits a fence to one call of an executor.
 *
 * <p>Only what decides or guards a handoff belongs here. What an attempt's outcome means for its
 * job belongs in {@code lifecycle}.
 */
@NullMarked
package dev.handofffence.internal.handoff;

import org.jspecify.annotations.NullMarked;
