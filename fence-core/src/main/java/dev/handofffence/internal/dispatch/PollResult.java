package dev.handofffence.internal.dispatch;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Where there was something to do.
 *
 * @param partitions with Work that is due
 * @param nextDueIn how long until the first of the other Works is due; null when there is none
 * @param isComplete whether all lanes were looked at; otherwise the next look goes on from here
 */
public record PollResult(
    List<Partition> partitions, @Nullable Duration nextDueIn, boolean isComplete) {}
