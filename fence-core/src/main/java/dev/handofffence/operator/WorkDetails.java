package dev.handofffence.operator;

import dev.handofffence.Effect;
import java.util.List;
import java.util.Optional;

/**
 * A job with its permits and history.
 *
 * @param work the snapshot of the job
 * @param permits the last 100 permits, oldest first
 * @param history the last 100 history entries, oldest first
 * @param effect whether the effect has happened
 * @param reference the provider's ID of the operation, as in {@link
 *     dev.handofffence.Work#reference}
 */
public record WorkDetails(
    WorkView work,
    List<PermitView> permits,
    List<WorkHistoryEntry> history,
    Effect effect,
    Optional<String> reference) {

  /**
   * Creates an instance with immutable copies of the lists.
   *
   * @param work the job
   * @param permits its permits
   * @param history its history
   * @param effect whether the effect has happened
   * @param reference the provider's ID of the operation
   */
  public WorkDetails {
    permits = List.copyOf(permits);
    history = List.copyOf(history);
  }

  /** {@return the attempt in progress, with its worker and start time; empty if there is none} */
  public Optional<PermitView> runningAttempt() {
    return permits.stream().filter(permit -> permit.state() == PermitState.ADMITTED).findAny();
  }

  /** Omits the history, which may contain personal data. */
  @Override
  public String toString() {
    return work.toString();
  }
}
