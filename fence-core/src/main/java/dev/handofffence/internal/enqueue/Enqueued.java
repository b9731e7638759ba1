package dev.handofffence.internal.enqueue;

import dev.handofffence.EnqueueResult;
import dev.handofffence.WorkState;
import java.util.UUID;

/**
 * The result of enqueueing a request. It describes the new job or, for a duplicate request, the
 * existing one.
 */
record Enqueued(UUID workId, boolean isDuplicate, WorkState state, boolean endedWithoutEffect)
    implements EnqueueResult {}
