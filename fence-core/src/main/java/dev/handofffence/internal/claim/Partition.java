package dev.handofffence.internal.claim;

/**
 * The jobs that share a contract, scope and priority, ordered by due time. Partitions are the unit
 * of round-robin scheduling.
 *
 * @param rank nine minus the priority; lower ranks run first
 */
public record Partition(long contractKey, long scopeKey, short rank) {}
