package dev.handofffence.tools;

import dev.handofffence.Provisional;
import dev.handofffence.operator.PermitState;
import dev.handofffence.operator.WorkView;
import java.util.List;
import java.util.Optional;

/**
 * A job with its attempts, outcomes and history.
 *
 * <p>Immutable, and compared by value. {@code toString()} omits the history, which may contain
 * personal data.
 */
@Provisional
public interface WorkDetails {
  /** {@return the job as it was when these details were read} */
  WorkView work();

  /** {@return the records of the last 100 attempts, oldest first} */
  List<PermitView> permits();

  /**
   * {@return the last 100 outcomes that attempts have reported and the last 100 from other sources,
   * such as webhooks, oldest first} A report that only repeats a known outcome is not listed. A
   * purged job has none.
   */
  List<OutcomeView> outcomes();

  /** {@return the last 100 history entries, oldest first} */
  List<WorkHistoryEntry> history();

  /** {@return the provider's ID of the operation, as in {@link dev.handofffence.Work#reference}} */
  Optional<String> reference();

  /**
   * {@return how many attempts have started} Unlike {@link WorkView#attempt}, this includes those
   * that do not count toward the retry policy, such as that of a killed worker.
   */
  default int attempts() {
    // A permit without a worker is not an attempt. The library creates such a permit afterward to
    // record a confirmed effect, for example if a restore has lost the original one.
    return permits().stream()
        .filter(permit -> permit.worker().isPresent())
        .mapToInt(PermitView::attempt)
        .max()
        .orElse(work().attempt());
  }

  /** {@return the attempt in progress, with its worker and start time; empty if there is none} */
  default Optional<PermitView> runningAttempt() {
    return permits().stream().filter(permit -> permit.state() == PermitState.ADMITTED).findAny();
  }
}
