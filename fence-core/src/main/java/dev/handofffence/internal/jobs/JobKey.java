package dev.handofffence.internal.jobs;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a job to read.
 *
 * @param references the operations that have just been named for the job. Facts that were reported
 *     about them before then count for the job.
 */
public record JobKey(long scopeKey, UUID workId, List<String> references) {

  public static JobKey of(long scopeKey, UUID workId) {
    return new JobKey(scopeKey, workId, List.of());
  }

  public JobKey naming(@Nullable String operation) {
    return naming(operation == null ? List.of() : List.of(operation));
  }

  public JobKey naming(List<String> operations) {
    return new JobKey(scopeKey, workId, operations);
  }

  /** Omits application data. */
  @Override
  public String toString() {
    return "JobKey[" + workId + "]";
  }
}
