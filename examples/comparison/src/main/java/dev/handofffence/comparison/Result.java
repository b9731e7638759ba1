package dev.handofffence.comparison;

import dev.handofffence.comparison.Scenario.Change;
import dev.handofffence.comparison.Scenario.Point;

/**
 * The final outcome of a payment.
 *
 * @param charges the number of charges in the provider's ledger
 * @param status what the application has recorded
 * @param decision the result of the last handoff: {@code prepared}, {@code denied} or the code of a
 *     refusal; empty for db-scheduler
 */
record Result(Payment payment, int charges, Status status, String decision) {

  enum Status {
    PAID,
    UNPAID,
    NEEDS_OPERATOR
  }

  /**
   * Formats this result for a table in docs/comparison.md. The text starts with the number of
   * charges. H is appended if a human has to resolve the payment. R is appended if the recorded
   * status contradicts the provider's ledger. The text is bold for a wrong status, a duplicate
   * charge, or a charge after the authorization was revoked.
   */
  String cell() {
    Scenario scenario = payment.scenario();
    boolean revokedBeforeSend =
        scenario.change() != Change.NONE
            && !scenario.change().isGlobal()
            && scenario.point() != Point.AFTER_SEND;
    boolean misrecorded = status == (charges > 0 ? Status.UNPAID : Status.PAID);
    String text =
        charges + (status == Status.NEEDS_OPERATOR ? " H" : "") + (misrecorded ? " R" : "");
    return misrecorded || charges > (revokedBeforeSend ? 0 : 1) ? "**" + text + "**" : text;
  }
}
