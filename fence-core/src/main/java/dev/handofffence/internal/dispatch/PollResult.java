package dev.handofffence.internal.dispatch;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of one poll for due jobs.
 *
 * @param partitions the partitions that have due jobs
 * @param nextDueIn the time until another scanned partition will have a due job, or null if there
 *     is no such partition
 * @param isComplete whether the scan reached the last partition; if false, the next poll continues
 *     the scan
 */
public record PollResult(
    List<Partition> partitions, @Nullable Duration nextDueIn, boolean isComplete) {}
