package dev.handofffence.internal.queue;

import dev.handofffence.EnqueueResult;
import dev.handofffence.WorkState;
import java.util.UUID;

/** The result for a new or duplicate job. */
record Enqueued(UUID workId, boolean isDuplicate, WorkState state) implements EnqueueResult {}
