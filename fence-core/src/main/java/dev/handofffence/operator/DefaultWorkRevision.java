package dev.handofffence.operator;

import dev.handofffence.internal.store.Identifiers;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link WorkRevision}. */
final class DefaultWorkRevision implements WorkRevision {

  private final String scope;
  private final UUID workId;
  private final long revision;

  DefaultWorkRevision(String scope, UUID workId, long revision) {
    Identifiers.check("scope", scope);
    Objects.requireNonNull(workId, "workId");
    this.scope = scope;
    this.workId = workId;
    this.revision = revision;
  }

  @Override
  public String scope() {
    return scope;
  }

  @Override
  public UUID workId() {
    return workId;
  }

  @Override
  public long revision() {
    return revision;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof DefaultWorkRevision that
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
