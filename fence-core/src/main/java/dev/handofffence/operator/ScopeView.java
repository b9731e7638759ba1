package dev.handofffence.operator;

import java.time.Instant;
import java.util.Optional;

/**
 * A snapshot of a scope.
 *
 * @param scope the name of the scope
 * @param state whether it is active, disabled or moved
 * @param changedAt when it was moved or disabled, or otherwise when it was first used
 * @param changedBy who moved or disabled it; empty if it is active
 * @param changeReason why it was moved or disabled; empty if it is active
 */
public record ScopeView(
    String scope,
    ScopeState state,
    Instant changedAt,
    Optional<String> changedBy,
    Optional<String> changeReason) {

  /** Omits the scope, actor and reason, which may contain personal data. */
  @Override
  public String toString() {
    return "ScopeView[state=" + state + "]";
  }
}
