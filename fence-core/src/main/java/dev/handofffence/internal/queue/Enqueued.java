package dev.handofffence.internal.queue;

import dev.handofffence.EnqueueResult;
import dev.handofffence.WorkState;
import java.util.UUID;

/** The answer to a request that was accepted, now or before. */
public record Enqueued(UUID workId, boolean isDuplicate, WorkState state)
    implements EnqueueResult {}
