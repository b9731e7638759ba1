package dev.handofffence.internal.enqueue;

import dev.handofffence.EnqueueResult;
import dev.handofffence.WorkState;
import java.util.UUID;

/**
 * The result of enqueueing a request. It describes the new job or, for a duplicate request, the
 * existing one.
 *
 * @param endedWithoutEffect whether the request is a duplicate of a job that has finished without
 *     an effect. {@link Enqueuer} warns about that, because the caller may have meant to start
 *     over.
 */
record Enqueued(UUID workId, boolean isDuplicate, WorkState state, boolean endedWithoutEffect)
    implements EnqueueResult {}
