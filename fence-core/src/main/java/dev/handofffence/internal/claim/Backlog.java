package dev.handofffence.internal.claim;

/**
 * The jobs of one contract in one scope, whatever their priority, version and retry policy. A
 * worker shares its turns and slots among backlogs.
 *
 * @param contract the contract's name
 */
public record Backlog(String contract, long scopeKey) {}
