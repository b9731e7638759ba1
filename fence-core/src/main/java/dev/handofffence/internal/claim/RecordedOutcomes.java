package dev.handofffence.internal.claim;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of {@link Leases#finish}.
 *
 * @param states one state per outcome, in order; null if the outcome was not recorded, for example
 *     because the job was locked or the outcome is late. For each null, the caller must use {@link
 *     Leases#finishOne}
 * @param events the completion callbacks that were claimed for the caller to run
 */
public record RecordedOutcomes(List<@Nullable NextState> states, List<ClaimedEvent> events) {

  /**
   * The claimed completion event of a success, which is the record that its callback is due.
   *
   * @param outcome the index of the outcome in its batch
   * @param revision the revision at which the job finished
   * @param serverStart the start time of the server that recorded the outcome. The callback's
   *     transaction compares it with that of its own server, to notice a failover that may have
   *     lost the outcome in the meantime.
   */
  public record ClaimedEvent(int outcome, int revision, String serverStart) {}
}
