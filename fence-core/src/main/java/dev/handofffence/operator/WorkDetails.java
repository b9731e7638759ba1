package dev.handofffence.operator;

import java.util.List;
import java.util.Optional;

/**
 * A job with its permits and history.
 *
 * <p>Immutable, and compared by value. {@code toString()} omits the history, which may contain
 * personal data. Methods may be added to this interface in any release.
 */
public interface WorkDetails {
  /** {@return the job as it was when these details were read} */
  WorkView work();

  /** {@return the last 100 permits, oldest first} */
  List<PermitView> permits();

  /** {@return the last 100 history entries, oldest first} */
  List<WorkHistoryEntry> history();

  /** {@return the provider's ID of the operation, as in {@link dev.handofffence.Work#reference}} */
  Optional<String> reference();

  /** {@return the attempt in progress, with its worker and start time; empty if there is none} */
  default Optional<PermitView> runningAttempt() {
    return permits().stream().filter(permit -> permit.state() == PermitState.ADMITTED).findAny();
  }
}
