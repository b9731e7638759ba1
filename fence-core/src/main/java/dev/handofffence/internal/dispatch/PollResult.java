package dev.handofffence.internal.dispatch;

import dev.handofffence.internal.claim.Partition;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of one poll for due jobs.
 *
 * @param partitions the partitions that have due jobs
 * @param nextDueIn the time until the next job becomes due or needs a promotion, or null. Only
 *     scanned partitions without due jobs are considered.
 * @param isComplete whether the scan reached the last partition; if false, the next poll continues
 *     the scan
 * @param scopesToUnblock the keys of the scopes in which a job is still blocked by its ordering
 *     key, although the job before it has finished; see {@code Reviews.unblock}
 * @param needsPromotion whether a deferred job is due or nearly due; see {@code Leases.promote}
 */
public record PollResult(
    List<Partition> partitions,
    @Nullable Duration nextDueIn,
    boolean isComplete,
    List<Long> scopesToUnblock,
    boolean needsPromotion) {}
