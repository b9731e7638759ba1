package dev.handofffence.internal.worker;

import java.util.UUID;

/**
 * An end that an application has to be told of.
 *
 * @param revision that of the Work when it ended
 */
public record CompletionEvent(long scopeKey, UUID workId, int revision, long contractKey) {}
