package dev.handofffence.internal.dispatch;

import dev.handofffence.internal.store.WorkId;

/**
 * A Work that only {@link LostLeases} can bring further: its lease ended without a report, or its
 * last moment passed before it was taken.
 */
public record LostLease(long scopeKey, WorkId workId, int leaseGeneration) {}
