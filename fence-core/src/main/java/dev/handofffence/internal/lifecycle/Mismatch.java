package dev.handofffence.internal.lifecycle;

import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.internal.ledger.Lists;
import dev.handofffence.operator.WorkConflict;
import java.util.List;
import java.util.Optional;

/**
 * What can be wrong with the lines of a settlement report, although their outcomes are right
 * (protocol section 5). Each is stored once for an operation, as a note that opens a conflict. It
 * changes no effect, and a repeated report does not reopen an acknowledged conflict.
 */
enum Mismatch {
  LISTED_TWICE("report_lists_it_twice", WorkConflict.Kind.DUPLICATE_EFFECT),
  AMOUNT("report_has_another_amount", WorkConflict.Kind.AMOUNT_DIFFERS),
  RETURNED_AMOUNT("report_returns_another_amount", WorkConflict.Kind.AMOUNT_DIFFERS);

  /** The code of the note. It is persisted, so it must not change. */
  private final String code;

  final WorkConflict.Kind conflict;

  Mismatch(String code, WorkConflict.Kind conflict) {
    this.code = code;
    this.conflict = conflict;
  }

  /** Returns the note about an operation. */
  Fact about(String reference) {
    return Fact.reported(Fact.Kind.LISTED, Fact.Source.SETTLEMENT, reference, code, null);
  }

  /** Whether an earlier report, or one of the given notes, has noted this about an operation. */
  boolean isNoted(String reference, Job job, List<Fact> notes) {
    return Lists.any(
        Lists.concat(job.facts.outcomes(), notes),
        each -> in(each).equals(Optional.of(this)) && reference.equals(each.reference()));
  }

  /** Returns the mismatch that a fact notes, if it does. */
  static Optional<Mismatch> in(Fact fact) {
    if (fact.is(Fact.Kind.LISTED) && fact.source() == Fact.Source.SETTLEMENT) {
      for (Mismatch mismatch : values()) {
        if (mismatch.code.equals(fact.code())) {
          return Optional.of(mismatch);
        }
      }
    }
    return Optional.empty();
  }
}
