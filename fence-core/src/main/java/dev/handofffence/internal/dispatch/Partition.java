package dev.handofffence.internal.dispatch;

/**
 * The Work of one contract in one scope at one rank, in the order of its due times: what fair turns
 * are taken between.
 *
 * @param contractKey of the row in {@code durable.contract}
 * @param scopeKey of the tenant
 * @param rank nine less the priority: the lowest goes first
 */
public record Partition(long contractKey, long scopeKey, short rank) {}
