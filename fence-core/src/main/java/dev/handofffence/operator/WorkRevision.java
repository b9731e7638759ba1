package dev.handofffence.operator;

import dev.handofffence.internal.store.Identifiers;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a job and the revision that an operator reviewed. With {@link WorkFilter#exactly}, a
 * command applies only if the job still has this revision.
 *
 * <p>Immutable, and compared by value.
 */
public final class WorkRevision {

  private final String scope;
  private final UUID workId;
  private final long revision;

  private WorkRevision(String scope, UUID workId, long revision) {
    Identifiers.check("scope", scope);
    Objects.requireNonNull(workId, "workId");
    this.scope = scope;
    this.workId = workId;
    this.revision = revision;
  }

  /**
   * Identifies a revision of a job.
   *
   * @param scope the job's scope
   * @param workId the job ID
   * @param revision the revision that was seen
   * @return the revision
   * @throws dev.handofffence.FenceException DUR100 if the scope is not a valid identifier
   */
  public static WorkRevision of(String scope, UUID workId, long revision) {
    return new WorkRevision(scope, workId, revision);
  }

  /** {@return the job's scope} */
  public String scope() {
    return scope;
  }

  /** {@return the job ID} */
  public UUID workId() {
    return workId;
  }

  /** {@return the {@linkplain WorkView#revision() revision} that was seen} */
  public long revision() {
    return revision;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof WorkRevision that
        && scope.equals(that.scope)
        && workId.equals(that.workId)
        && revision == that.revision;
  }

  @Override
  public int hashCode() {
    return Objects.hash(scope, workId, revision);
  }

  /** Omits the scope, which may identify a customer. */
  @Override
  public String toString() {
    return "WorkRevision[" + workId + " " + revision + "]";
  }
}
