package dev.handofffence.internal.worker;

import java.util.UUID;

/**
 * A pending completion callback.
 *
 * @param revision the job's revision when it finished
 */
record CompletionEvent(long scopeKey, UUID workId, int revision, long contractKey) {}
