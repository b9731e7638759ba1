package dev.handofffence;

import java.io.Serial;
import java.util.Objects;

/**
 * Thrown when the commit of a handoff transaction cannot be confirmed ({@link
 * Problem#HANDOFF_NOT_COMMITTED}). Do not call the provider.
 */
public final class HandoffNotCommittedException extends FenceException {

  @Serial private static final long serialVersionUID = 1L;

  /** The transaction's status. */
  private final TransactionOutcome outcome;

  /**
   * Creates the exception.
   *
   * @param outcome the transaction's status
   */
  @Provisional
  public HandoffNotCommittedException(TransactionOutcome outcome) {
    super(Problem.HANDOFF_NOT_COMMITTED, String.valueOf(outcome));
    this.outcome = Objects.requireNonNull(outcome, "outcome");
  }

  /** {@return the transaction's status at the time of the check} */
  @Provisional
  public TransactionOutcome outcome() {
    return outcome;
  }
}
