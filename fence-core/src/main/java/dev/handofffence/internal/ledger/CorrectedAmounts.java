package dev.handofffence.internal.ledger;

import java.util.List;

/**
 * Quirk: a file shows a payment with a wrong amount, because it was cut off or has an old currency
 * code. <b>A {@link Fact.Doubt} is left out once a line has the job's exact amount for the same
 * operation.</b>
 */
final class CorrectedAmounts {

  private CorrectedAmounts() {}

  static List<Fact> apply(List<Fact> facts, List<Fact> notes) {
    return Lists.only(
        facts,
        each ->
            !(each instanceof Fact.Doubt
                && Note.Kind.EXACT_AMOUNT.isAmong(notes, each.reference())));
  }
}
