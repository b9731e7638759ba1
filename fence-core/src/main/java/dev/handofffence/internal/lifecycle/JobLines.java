package dev.handofffence.internal.lifecycle;

import dev.handofffence.Amount;
import dev.handofffence.ProviderSafety;
import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.internal.ledger.Lists;
import dev.handofffence.internal.ledger.Note;
import dev.handofffence.operator.SettlementLine;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the lines of a report say about one job.
 *
 * @param lines the lines without their copies and fees, with the amounts that are compared
 * @param fees the smaller lines beside the job's payment, which say nothing about its effect
 * @param expected the job's amount, if it has one
 * @param facts the outcomes that the job takes, followed by the notes about them
 * @param isListedTwice whether one operation has several applied lines
 * @param exceedsLimit whether the job has too many operations to take all lines
 * @param differing the lines with another amount than the job's
 * @param undecided the lines that bring money back, but are left to an operator
 */
public record JobLines(
    List<SettlementLine> lines,
    List<SettlementLine> fees,
    @Nullable Amount expected,
    List<Fact> facts,
    boolean isListedTwice,
    boolean exceedsLimit,
    List<SettlementLine> differing,
    List<SettlementLine> undecided) {

  public static JobLines of(Job job, List<SettlementLine> listed, @Nullable Amount expected) {
    List<SettlementLine> fees = Lists.only(listed, line -> isFee(line, listed, expected));
    List<SettlementLine> lines =
        LinesWithoutId.name(
            job,
            listed.stream()
                .filter(line -> !fees.contains(line))
                .map(line -> inCurrencyOf(expected, line))
                .toList());
    List<Fact> notes = new ArrayList<>();
    // An address that is set twice is simply set.
    boolean canRepeat = job.policy().safety() == ProviderSafety.IDEMPOTENT;
    boolean isListedTwice = false;
    Set<String> applied = new HashSet<>();
    List<SettlementLine> differing = new ArrayList<>();
    boolean hasSeveral = !canRepeat && withoutReturned(lines).size() > 1;
    for (SettlementLine line : lines) {
      if (hasSeveral && isApplied(line) && !applied.add(line.reference())) {
        isListedTwice = true;
        notes.add(Mismatch.LISTED_TWICE.about(line.reference()));
      }
      if (endsADoubt(line, job, expected)) {
        notes.add(Note.Kind.EXACT_AMOUNT.about(line.reference()));
      }
      if (expected != null && movesMoney(line) && differs(line.amount(), expected)) {
        differing.add(line);
        if (!line.isReversed() && !line.isOpposite()) {
          notes.add(Mismatch.AMOUNT.about(line.reference()));
        }
      }
    }
    notes.addAll(LinesWithoutId.notes(job, lines));
    List<SettlementLine> undecided =
        lines.stream()
            .filter(line ->
                line.isOpposite()
                    || (line.isReversed() && differing.contains(line))
                    || mayReturnAPart(line, job, expected, lines, notes))
            .toList();
    List<Fact> outcomes =
        lines.stream()
            // An accepted request takes the first operation, which should be the payment.
            .sorted(Comparator.comparing(line -> mayBeAFee(line, job, expected)))
            .flatMap(line ->
                mayBeAFee(line, job, expected)
                    ? LineFacts.doubtful(line).stream()
                    : LinesWithoutId.isAmbiguous(line, job, lines)
                        ? LineFacts.disputed(line, "may_be_the_returned_payment").stream()
                        : Stream.of(
                            undecided.contains(line) ? returnNote(line) : LineFacts.of(line)))
            .toList();
    List<Fact> facts = new ArrayList<>(OperationLimit.admitted(job, outcomes));
    boolean exceedsLimit = facts.size() < outcomes.size();
    if (!exceedsLimit) {
      facts.addAll(notes);
    }
    return new JobLines(
        lines, fees, expected, facts, isListedTwice, exceedsLimit, differing, undecided);
  }

  /**
   * Returns the applied lines, without each one that has come back whole before the next. A month's
   * statement can show a payment, its return and the retry, in this or the reverse order.
   */
  private static List<SettlementLine> withoutReturned(List<SettlementLine> lines) {
    List<SettlementLine> paid = new ArrayList<>();
    boolean isReturned = false;
    for (SettlementLine line : lines) {
      if (isApplied(line)) {
        if (isReturned) {
          paid.removeLast();
        }
        paid.add(line);
        isReturned = false;
      } else if (line.isOpposite() && !paid.isEmpty()) {
        isReturned |= line.amount().filter(back -> isExact(paid.getLast(), back)).isPresent();
      }
    }
    return paid;
  }

  /**
   * Whether a line has the job's amount for an operation that an earlier report has doubted. If
   * money has come back, the doubtful line may be the fee for that, and this one the old payment.
   */
  private static boolean endsADoubt(SettlementLine line, Job job, @Nullable Amount expected) {
    List<Fact> stored = job.facts.outcomes();
    return expected != null
        && isApplied(line)
        && isExact(line, expected)
        && Lists.any(
            stored, it -> it instanceof Fact.Doubt(_, String id) && id.equals(line.reference()))
        && !Note.Kind.EXACT_AMOUNT.isAmong(stored, line.reference())
        && !Lists.any(stored, LineFacts::isReturn);
  }

  /**
   * Gives a converted line its amount in the job's currency. A return in the account's currency
   * keeps its booked amount, because a fee may have been deducted from it.
   */
  private static SettlementLine inCurrencyOf(@Nullable Amount expected, SettlementLine line) {
    return line.originalAmount()
        .filter(original -> expected != null && original.currency().equals(expected.currency()))
        .filter(original ->
            !line.isReversed()
                || line.amount().stream()
                    .noneMatch(it -> it.currency().equals(original.currency())))
        .map(line::amount)
        .orElse(line);
  }

  /**
   * Whether a line is a fee: it books less than another line, which has exactly the job's amount. A
   * bank may list a transfer and its fee under one ID. Two exact lines are two payments.
   */
  private static boolean isFee(
      SettlementLine line, List<SettlementLine> lines, @Nullable Amount expected) {
    return expected != null
        && line.amount().isPresent()
        && isCharge(line)
        && !isExact(line, expected)
        && lines.stream()
            .filter(payment -> isCharge(payment) && isExact(payment, expected))
            .flatMap(payment -> payment.amount().stream())
            .anyMatch(paid -> covers(paid, line.amount().get()) && differs(line.amount(), paid));
  }

  private static boolean isCharge(SettlementLine line) {
    return isApplied(line) || line.isPending();
  }

  private static boolean isExact(SettlementLine line, Amount expected) {
    Optional<Amount> compared = inCurrencyOf(expected, line).amount();
    return compared.isPresent() && !differs(compared, expected);
  }

  /**
   * Whether an applied line may not be the job's payment. The fee for a declined transfer is booked
   * under a reference of its own, but quotes the transfer's provider key.
   */
  private static boolean mayBeAFee(SettlementLine line, Job job, @Nullable Amount expected) {
    return expected != null
        && isApplied(line)
        && line.amount().filter(amount -> !covers(amount, expected)).isPresent()
        && !job.ownsOperation(line.reference());
  }

  private static boolean covers(Amount reported, Amount expected) {
    return reported.currency().equals(expected.currency())
        && reported.value().abs().compareTo(expected.value().abs()) >= 0;
  }

  /**
   * Whether a reversal's amount may not be what its operation has paid. Booked amounts are not
   * stored, so of an earlier report only its notes are known.
   */
  private static boolean mayReturnAPart(
      SettlementLine line,
      Job job,
      @Nullable Amount expected,
      List<SettlementLine> lines,
      List<Fact> notes) {
    if (!line.isReversed() || line.amount().isEmpty()) {
      return false;
    }
    List<Amount> paid =
        lines.stream()
            .filter(each -> isApplied(each) && each.reference().equals(line.reference()))
            .flatMap(each -> each.amount().stream())
            .toList();
    return (expected == null && paid.isEmpty() && !job.hasReversal(line.reference()))
        || paid.stream().anyMatch(amount -> differs(line.amount(), amount))
        || Mismatch.AMOUNT.isNoted(line.reference(), job, notes)
        || Mismatch.LISTED_TWICE.isNoted(line.reference(), job, notes);
  }

  private static Fact returnNote(SettlementLine line) {
    return Mismatch.RETURNED_AMOUNT.about(line.reference());
  }

  /** The direction is part of a line's status, so the sign says nothing more. */
  static boolean differs(Optional<Amount> reported, Amount expected) {
    return reported.isPresent()
        && (!reported.get().currency().equals(expected.currency())
            || reported.get().value().abs().compareTo(expected.value().abs()) != 0);
  }

  public static boolean isApplied(SettlementLine line) {
    return !line.isPending() && !line.isOpposite() && line.rejectionCode().isEmpty();
  }

  /** Whether a line's amount counts. That of a rejection is often zero. */
  public static boolean movesMoney(SettlementLine line) {
    return line.isReversed() || line.rejectionCode().isEmpty();
  }

  /** Leaves out each line that the provider's own ID shows to be a copy of an earlier one. */
  public static List<SettlementLine> withoutCopies(List<SettlementLine> lines) {
    if (lines.size() < 2) {
      return lines;
    }
    Set<List<Object>> seen = new HashSet<>();
    return lines.stream()
        .filter(line ->
            line.lineId().isEmpty()
                || seen.add(
                    List.of(
                        line.lineId(), line.reference(), LineFacts.kindOf(line), line.amount())))
        .toList();
  }

  /**
   * Adds up the lines without a job that become one fact, such as a payment and its fee under one
   * ID. The conflict would otherwise show only the amount of the first.
   */
  public static List<SettlementLine> summed(List<SettlementLine> lines) {
    Map<List<Object>, SettlementLine> sums = new LinkedHashMap<>();
    for (SettlementLine line : lines) {
      sums.merge(
          List.of(
              line.reference(),
              line.providerKey(),
              LineFacts.kindOf(line),
              line.amount().map(Amount::currency)),
          line,
          (one, other) ->
              one.amount()
                  .map(first ->
                      Amount.of(
                          first.value().add(other.amount().orElseThrow().value()),
                          first.currency().getCurrencyCode()))
                  .map(one::amount)
                  .orElse(one));
    }
    return List.copyOf(sums.values());
  }

  /**
   * Returns the facts of a line without a job. Its amount has not been compared, so a reversal that
   * has one is kept as a disputed success, which gives a later job neither YES nor NO.
   */
  public static List<Fact> unmatchedFacts(SettlementLine line) {
    return line.isReversed() && line.amount().isPresent()
        ? LineFacts.disputed(line, line.rejectionCode().orElseThrow())
        : List.of(LineFacts.of(line));
  }
}
