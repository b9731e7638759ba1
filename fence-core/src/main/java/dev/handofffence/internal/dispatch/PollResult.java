package dev.handofffence.internal.dispatch;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of one poll.
 *
 * @param partitions the partitions that have due jobs
 * @param nextDueIn the time until a job in another partition is due, or null if there is none
 * @param isComplete whether the scan reached the last partition; otherwise the next poll resumes it
 */
public record PollResult(
    List<Partition> partitions, @Nullable Duration nextDueIn, boolean isComplete) {}
