package dev.handofffence.internal.jobs;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a job to read.
 *
 * @param references the operations that the caller has just learned to be this job's. A webhook
 *     about one of them may have arrived earlier and found no job, so those unmatched facts are
 *     read too.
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
