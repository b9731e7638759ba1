package dev.handofffence.internal.lifecycle;

import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.operator.SettlementLine;
import java.util.List;

/** Turns a line of a settlement report into facts. {@link JobLines} chooses which. */
final class LineFacts {

  private LineFacts() {}

  /** Returns what the line says, if its amount raises no doubt. */
  static Fact of(SettlementLine line) {
    if (line.isOpposite()) {
      return Mismatch.RETURNED_AMOUNT.about(line.reference());
    }
    String code = line.rejectionCode().orElse(null);
    return Fact.reported(kindOf(line), Fact.Source.SETTLEMENT, line.reference(), code, null);
  }

  /** Returns a disputed success, which keeps a job from sending, and asks an operator. */
  static List<Fact> disputed(SettlementLine line, String code) {
    return List.of(
        of(SettlementLine.rejected(code, line.reference())),
        of(SettlementLine.applied(line.reference())));
  }

  /** Returns a value that is equal for two lines with the same status. */
  static Fact.Kind kindOf(SettlementLine line) {
    if (line.isOpposite()) {
      return Fact.Kind.LISTED;
    } else if (line.isPending()) {
      return Fact.Kind.ACCEPTED;
    } else if (line.rejectionCode().isEmpty()) {
      return Fact.Kind.APPLIED;
    }
    return line.isReversed() ? Fact.Kind.REVERSED : Fact.Kind.REJECTED;
  }
}
