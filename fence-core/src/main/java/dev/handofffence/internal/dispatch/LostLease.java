package dev.handofffence.internal.dispatch;

import java.util.UUID;

/**
 * A Work that only {@link LostLeases} can bring further: its lease ended without a report, or its
 * last moment passed before it was taken.
 */
public record LostLease(long scopeKey, UUID workId, int leaseGeneration) {}
