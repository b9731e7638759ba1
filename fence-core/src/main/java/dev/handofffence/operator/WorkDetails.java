package dev.handofffence.operator;

import java.util.List;

/**
 * A job with its permits and history.
 *
 * @param work the snapshot of the job
 * @param permits the last 100 permits, oldest first
 * @param history the last 100 history entries, oldest first
 */
public record WorkDetails(WorkView work, List<PermitView> permits, List<WorkHistoryEntry> history) {

  /**
   * Creates an instance with immutable copies of the lists.
   *
   * @param work the job
   * @param permits its permits
   * @param history its history
   */
  public WorkDetails {
    permits = List.copyOf(permits);
    history = List.copyOf(history);
  }

  /** Omits the history, which may contain personal data. */
  @Override
  public String toString() {
    return work.toString();
  }
}
