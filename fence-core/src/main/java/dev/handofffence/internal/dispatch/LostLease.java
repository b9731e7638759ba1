package dev.handofffence.internal.dispatch;

import java.util.UUID;

/**
 * Identifies an overdue job. Either its lease expired without an outcome, or its deadline or
 * idempotency window passed while the job was waiting to be claimed.
 */
public record LostLease(long scopeKey, UUID workId, int leaseGeneration) implements LeaseKey {}
