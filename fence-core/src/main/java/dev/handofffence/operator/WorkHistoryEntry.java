package dev.handofffence.operator;

import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/**
 * One entry of a Work's history: a step of its life, an operator's decision, or a late report that
 * changed nothing ({@code late_outcome}).
 *
 * @param recordedAt when it was written
 * @param event what happened, such as {@code permitted}
 * @param leaseGeneration of the claim that it belongs to; zero before the first
 * @param code the executor's code, the limit that applied, or the reason of a suspension
 * @param actor who decided; present for commands
 * @param reason why; present for commands
 */
public record WorkHistoryEntry(
    Instant recordedAt,
    String event,
    int leaseGeneration,
    Optional<String> code,
    Optional<String> actor,
    Optional<String> reason) {

  /**
   * Checks the values.
   *
   * @param recordedAt when it was written
   * @param event what happened, such as {@code permitted}
   * @param leaseGeneration of the claim that it belongs to; zero before the first
   * @param code the executor's code, the limit that applied, or the reason of a suspension
   * @param actor who decided; present for commands
   * @param reason why; present for commands
   */
  public WorkHistoryEntry {
    Objects.requireNonNull(recordedAt, "recordedAt");
    Objects.requireNonNull(event, "event");
    Objects.requireNonNull(code, "code");
    Objects.requireNonNull(actor, "actor");
    Objects.requireNonNull(reason, "reason");
  }

  /** Returns a text without actor and reason, which may name people. */
  @Override
  public String toString() {
    return "WorkHistoryEntry[" + event + code.map(c -> ":" + c).orElse("") + "]";
  }
}
