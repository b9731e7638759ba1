package dev.handofffence.operator;

import dev.handofffence.Problem;
import dev.handofffence.Provisional;
import java.util.UUID;

/**
 * Identifies a job and the revision that an operator reviewed. With {@link WorkFilter#exactly}, a
 * command applies only if the job still has this revision.
 *
 * <p>Immutable, and compared by value.
 */
@Provisional
public sealed interface WorkRevision permits DefaultWorkRevision {

  /**
   * Identifies a revision of a job.
   *
   * @param scope the job's scope
   * @param workId the job ID
   * @param revision the revision that was seen
   * @return the revision
   * @throws dev.handofffence.FenceException {@link Problem#INVALID_REQUEST} if the scope is not a
   *     valid identifier
   */
  static WorkRevision of(String scope, UUID workId, long revision) {
    return new DefaultWorkRevision(scope, workId, revision);
  }

  /** {@return the job's scope} */
  String scope();

  /** {@return the job ID} */
  UUID workId();

  /** {@return the {@linkplain WorkView#revision() revision} that was seen} */
  long revision();
}
