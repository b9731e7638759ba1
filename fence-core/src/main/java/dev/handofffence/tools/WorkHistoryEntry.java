package dev.handofffence.tools;

import dev.handofffence.Provisional;
import java.time.Instant;
import java.util.Optional;

/**
 * An entry in a job's history: a state change, an operator command, a webhook outcome, a late
 * outcome or a conflict.
 *
 * <p>Immutable, and compared by value. {@code toString()} omits the actor and reason, which may
 * contain personal data.
 */
@Provisional
public interface WorkHistoryEntry {
  /** {@return when the event occurred, by the database clock} */
  Instant recordedAt();

  /** {@return the event type, such as {@code claimed}} */
  String event();

  /**
   * {@return the {@linkplain PermitView#leaseGeneration lease generation} of the claim that the
   * entry belongs to or follows, or zero if it names none} It is zero before the first claim, and
   * for a conflict, a retry of failing calls, and an outcome that no worker's attempt reported,
   * such as a webhook's.
   */
  int leaseGeneration();

  /**
   * {@return the outcome code, the suspend reason, or the code for a limit that the job exceeded}
   */
  Optional<String> code();

  /** {@return who issued the command; empty for other events} */
  Optional<String> actor();

  /** {@return the reason for the command or suspension, if any} */
  Optional<String> reason();
}
