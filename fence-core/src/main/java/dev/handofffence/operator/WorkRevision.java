package dev.handofffence.operator;

import dev.handofffence.internal.store.Identifiers;
import java.util.Objects;
import java.util.UUID;

/**
 * Identifies a job and the revision that an operator reviewed. With {@link WorkFilter#exactly}, a
 * command applies only if the job still has this revision.
 *
 * @param scope the job's scope
 * @param workId the job ID
 * @param revision the {@linkplain WorkView#revision() revision} that was seen
 */
public record WorkRevision(String scope, UUID workId, long revision) {

  /**
   * Creates an instance.
   *
   * @param scope the job's scope
   * @param workId the job ID
   * @param revision the revision that was seen
   * @throws dev.handofffence.FenceException DUR100 if the scope is not a valid identifier
   */
  public WorkRevision {
    Identifiers.check("scope", scope);
    Objects.requireNonNull(workId, "workId");
  }

  /** Omits the scope, which may identify a customer. */
  @Override
  public String toString() {
    return "WorkRevision[" + workId + " " + revision + "]";
  }
}
