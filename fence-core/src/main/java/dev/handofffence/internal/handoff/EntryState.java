package dev.handofffence.internal.handoff;

import org.jspecify.annotations.Nullable;

/**
 * The state read before the callback.
 *
 * @param session the session before the call
 * @param hasScope whether the store matches and contains the scope; rows are locked only then
 * @param refusal the first failed row check, or null
 */
record EntryState(
    HandoffSession session,
    boolean hasScope,
    @Nullable RowRefusal refusal,
    boolean hasUnboundedTimeout) {}
