package dev.handofffence.comparison;

import dev.handofffence.comparison.Scenario.Change;

/**
 * The final outcome of a payment.
 *
 * @param charges the number of charges in the provider's ledger
 * @param isLate whether a charge followed the commit of a revocation, disabling or cancellation
 * @param status what the application and its library have recorded
 */
record Result(Payment payment, int charges, boolean isLate, Status status) {

  enum Status {
    PAID,
    UNPAID,
    NEEDS_OPERATOR
  }

  boolean isWrong() {
    Change change = payment.scenario().change();
    boolean isDropped = status == Status.UNPAID && (change == Change.NONE || change.isGlobal());
    return isDuplicate() || isLate || isMisrecorded() || isDropped;
  }

  boolean isDuplicate() {
    return charges > 1;
  }

  private boolean isMisrecorded() {
    return status == (charges > 0 ? Status.UNPAID : Status.PAID);
  }

  /** Formats this result as the legend in examples/comparison/README.md describes. */
  String cell() {
    String text =
        charges
            + (isLate ? "L" : "")
            + (isMisrecorded() ? "R" : "")
            + (status == Status.NEEDS_OPERATOR ? "H" : "");
    return isWrong() ? "**" + text + "**" : text;
  }
}
