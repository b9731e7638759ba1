package dev.handofffence.internal.operations.settlement;

import dev.handofffence.Amount;
import dev.handofffence.Evidence;
import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.internal.command.Report;
import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.internal.lifecycle.Job;
import dev.handofffence.internal.lifecycle.Mismatch;
import dev.handofffence.internal.lifecycle.OperationLimit;
import dev.handofffence.operator.SettlementLine;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What the lines of a report say about one job.
 *
 * @param lines the lines without their copies
 * @param expected the job's amount, if it has one
 * @param facts the outcomes that the job takes, followed by the notes of the mismatches
 * @param isListedTwice whether one operation has several applied lines
 * @param exceedsLimit whether the job has too many operations to take all lines
 * @param differing the lines with another amount than the job's
 */
record JobLines(
    List<SettlementLine> lines,
    @Nullable Amount expected,
    List<Fact> facts,
    boolean isListedTwice,
    boolean exceedsLimit,
    List<SettlementLine> differing) {

  static JobLines of(Job job, List<SettlementLine> lines, @Nullable Amount expected) {
    List<Fact> outcomes = lines.stream().map(JobLines::fact).toList();
    List<Fact> admitted = OperationLimit.admitted(job, outcomes);
    List<Fact> facts = new ArrayList<>(admitted);
    // An address that is set twice is simply set.
    boolean canRepeat = job.policy().safety() == ProviderSafety.IDEMPOTENT;
    boolean isListedTwice = false;
    Set<String> applied = new HashSet<>();
    List<SettlementLine> differing = new ArrayList<>();
    for (SettlementLine line : lines) {
      if (isApplied(line) && !applied.add(line.reference()) && !canRepeat) {
        isListedTwice = true;
        facts.add(Mismatch.LISTED_TWICE.about(line.reference()));
      }
      if (expected != null && movesMoney(line) && differs(line.amount(), expected)) {
        differing.add(line);
        Mismatch mismatch = line.isReversed() ? Mismatch.RETURNED_AMOUNT : Mismatch.AMOUNT;
        facts.add(mismatch.about(line.reference()));
      }
    }
    boolean exceedsLimit = admitted.size() < outcomes.size();
    return new JobLines(
        lines, expected, exceedsLimit ? admitted : facts, isListedTwice, exceedsLimit, differing);
  }

  /** Providers show the same payment as a debit or as a credit, so the sign says nothing. */
  private static boolean differs(Optional<Amount> reported, Amount expected) {
    return reported.isPresent()
        && (!reported.get().currency().equals(expected.currency())
            || reported.get().value().abs().compareTo(expected.value().abs()) != 0);
  }

  static boolean isApplied(SettlementLine line) {
    return !line.isPending() && line.rejectionCode().isEmpty();
  }

  /** Whether a line's amount counts. That of a rejection is often zero. */
  static boolean movesMoney(SettlementLine line) {
    return line.isReversed() || line.rejectionCode().isEmpty();
  }

  /** Leaves out each line that the provider's own ID shows to be a copy of an earlier one. */
  static List<SettlementLine> withoutCopies(List<SettlementLine> lines) {
    if (lines.size() < 2) {
      return lines;
    }
    Set<List<Object>> seen = new HashSet<>();
    return lines.stream()
        .filter(
            line ->
                line.lineId().isEmpty()
                    || seen.add(
                        List.of(line.lineId(), line.reference(), fact(line).kind(), line.amount())))
        .toList();
  }

  static Fact fact(SettlementLine line) {
    if (line.isPending()) {
      return Fact.reported(Fact.Kind.ACCEPTED, Fact.Source.SETTLEMENT).about(line.reference());
    }
    Evidence<Object> evidence =
        line.rejectionCode()
            .map(code -> line.isReversed() ? Outcome.reversed(code) : Outcome.rejected(code))
            .orElse(Outcome.applied(null));
    return Report.fact(Fact.Source.SETTLEMENT, line.reference(), evidence, null);
  }
}
