package dev.handofffence.internal.lifecycle;

import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.internal.ledger.Note;
import dev.handofffence.operator.SettlementLine;
import java.util.List;
import java.util.Optional;

/** Turns a line of a settlement report into facts. {@link JobLines} chooses which. */
final class LineFacts {

  private LineFacts() {}

  /** Returns what the line says, if its amount raises no doubt. */
  static Fact of(SettlementLine line) {
    if (line.isOpposite()) {
      return Mismatch.RETURNED_AMOUNT.about(line.reference());
    }
    Fact.Status taken = line.isPending() ? Fact.Status.ACCEPTED : Fact.Status.APPLIED;
    Fact.Status failed = line.isReversed() ? Fact.Status.REVERSED : Fact.Status.REJECTED;
    String code = line.rejectionCode().orElse(null);
    return Fact.outcome(
        code == null ? taken : failed, Fact.Source.SETTLEMENT, line.reference(), code, null);
  }

  /** Returns a success that is disputed until a line has the job's amount. */
  static List<Fact> doubtful(SettlementLine line) {
    return List.of(
        new Fact.Doubt(Fact.Stamp.by(Fact.Source.SETTLEMENT), line.reference()), of(line));
  }

  /** Returns a disputed success, which keeps a job from sending, and asks an operator. */
  static List<Fact> disputed(SettlementLine line, String code) {
    return List.of(
        of(SettlementLine.rejected(code, line.reference())),
        of(SettlementLine.applied(line.reference())));
  }

  /** Whether a fact says that money has come back. */
  static boolean isReturn(Fact fact) {
    return fact.is(Fact.Status.REVERSED) || Note.Kind.OTHER_AMOUNT_RETURNED.matches(fact);
  }

  /** Returns a value that is equal for two lines with the same status. */
  static Optional<Fact.Status> kindOf(SettlementLine line) {
    return Optional.ofNullable(of(line).status());
  }
}
