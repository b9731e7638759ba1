package dev.handofffence.internal.handoff;

import dev.handofffence.HandoffViolationException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Detects session changes that a callback must not make. */
final class Violations {

  private Violations() {}

  static HandoffViolationException swallowedError(Throwable cause) {
    return violation("swallowed an SQL error", cause);
  }

  /** Returns a violation for the first session setting that the callback changed, if any. */
  static Optional<HandoffViolationException> of(
      HandoffSession before, HandoffSession after, String scopes, String mark) {
    if (!after.scopes().equals(scopes)) {
      return Optional.of(violation("changed the setting durable.scopes", null));
    }
    if (!after.user().equals(before.user())) {
      return Optional.of(violation("changed the session's role", null));
    }
    if (!after.searchPath().equals(before.searchPath())) {
      return Optional.of(violation("changed the session's search_path", null));
    }
    if (after.isReadOnly()) {
      return Optional.of(violation("changed the transaction's access mode", null));
    }
    return after.marker().equals(mark)
        ? Optional.empty()
        : Optional.of(violation("rolled back to a savepoint of the fence", null));
  }

  private static HandoffViolationException violation(String detail, @Nullable Throwable cause) {
    return new HandoffViolationException("the callback " + detail, cause);
  }
}
