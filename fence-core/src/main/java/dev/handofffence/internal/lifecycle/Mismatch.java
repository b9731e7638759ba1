package dev.handofffence.internal.lifecycle;

import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.internal.ledger.Lists;
import dev.handofffence.internal.ledger.Note;
import dev.handofffence.operator.WorkConflict;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What can be wrong with the lines of a settlement report, although their outcomes are right
 * (protocol section 5). Each is stored once for an operation and amount, as a note that opens a
 * conflict. It changes no effect, and a repeated report does not reopen an acknowledged conflict.
 */
enum Mismatch {
  LISTED_TWICE(Note.Kind.LISTED_TWICE, WorkConflict.Kind.DUPLICATE_EFFECT),
  AMOUNT(Note.Kind.OTHER_AMOUNT, WorkConflict.Kind.AMOUNT_DIFFERS),
  RETURNED_AMOUNT(Note.Kind.OTHER_AMOUNT_RETURNED, WorkConflict.Kind.AMOUNT_DIFFERS);

  private final Note.Kind note;
  final WorkConflict.Kind conflict;

  Mismatch(Note.Kind note, WorkConflict.Kind conflict) {
    this.note = note;
    this.conflict = conflict;
  }

  /** Returns the note about an operation. */
  Fact about(String reference) {
    return note.about(reference);
  }

  /** Whether an earlier report, or one of the given notes, has noted this about an operation. */
  boolean isNoted(@Nullable String reference, Job job, List<Fact> notes) {
    return note.isAmong(Lists.concat(job.facts.outcomes(), notes), reference);
  }

  /** Returns the mismatch that a fact notes, if it does. */
  static Optional<Mismatch> in(Fact fact) {
    return Stream.of(values()).filter(each -> each.note.matches(fact)).findAny();
  }
}
