package dev.handofffence.store;

/**
 * The result of one call to {@link WorkStore#purge}.
 *
 * @param examined the number of jobs and keys that were considered for removal
 * @param removedWork the number of jobs whose payload, result and history were removed
 * @param removedKeys the number of job keys removed
 * @param removedCommands the number of operator command records removed
 * @param removedWorkers the number of inactive workers whose records were removed
 * @param complete false if the purge stopped early and should be called again
 */
public record RetentionResult(
    long examined,
    long removedWork,
    long removedKeys,
    long removedCommands,
    long removedWorkers,
    boolean complete) {}
