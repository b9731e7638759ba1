package dev.handofffence.operator;

import java.time.Instant;
import java.util.Optional;

/**
 * An entry in a job's history: a state change, an operator command, a webhook outcome, a late
 * outcome or a conflict.
 *
 * @param recordedAt when the event occurred, by the database clock
 * @param event the event type, such as {@code claimed}
 * @param leaseGeneration the lease generation at that time; zero before the first claim
 * @param code the outcome code, the suspend reason, or the code for a limit that the job exceeded
 * @param actor who issued the command; empty for other events
 * @param reason the reason for the command or suspension, if any
 */
public record WorkHistoryEntry(
    Instant recordedAt,
    String event,
    int leaseGeneration,
    Optional<String> code,
    Optional<String> actor,
    Optional<String> reason) {

  /** Omits the actor and reason, which may contain personal data. */
  @Override
  public String toString() {
    return "WorkHistoryEntry[" + event + code.map(text -> ":" + text).orElse("") + "]";
  }
}
