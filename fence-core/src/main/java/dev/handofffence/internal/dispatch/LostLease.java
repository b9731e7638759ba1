package dev.handofffence.internal.dispatch;

import java.util.UUID;

/** A job whose lease expired without an outcome, or that missed a deadline while ready. */
public record LostLease(long scopeKey, UUID workId, int leaseGeneration) implements LeaseKey {}
