package dev.handofffence.internal.lifecycle;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a job to read.
 *
 * @param reference an operation that the job's attempt has just named, if any. Facts that were
 *     reported about it before then count for the job.
 */
public record JobKey(long scopeKey, UUID workId, @Nullable String reference) {

  public static JobKey of(long scopeKey, UUID workId) {
    return new JobKey(scopeKey, workId, null);
  }

  /** Omits application data. */
  @Override
  public String toString() {
    return "JobKey[" + workId + "]";
  }
}
