package dev.handofffence.internal.lifecycle;

import static dev.handofffence.internal.ledger.Lists.any;
import static dev.handofffence.internal.ledger.Lists.only;

import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.internal.ledger.Ledger;
import dev.handofffence.internal.ledger.Note;
import dev.handofffence.internal.ledger.Operation;
import dev.handofffence.operator.SettlementLine;
import dev.handofffence.operator.WorkFilter;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the operation of a line whose only ID is the provider key. If the job knows its payment as
 * T-1, such a line is that payment, and no second one. A line that fits no known operation keeps
 * the key as its reference.
 */
final class LinesWithoutId {

  private LinesWithoutId() {}

  static List<SettlementLine> name(Job job, List<SettlementLine> lines) {
    if (lines.stream().noneMatch(LinesWithoutId::hasNoId)) {
      return lines;
    }
    Ledger ledger = job.ledger();
    List<String> known = names(ledger.operations().all().stream());
    boolean hasOneRequest = ledger.requests().all().size() == 1 && known.size() == 1;
    List<String> payments = payments(job, known);
    List<SettlementLine> named = new ArrayList<>();
    int paid = 0;
    for (SettlementLine line : lines) {
      Optional<String> operation;
      if (!hasNoId(line)) {
        operation = Optional.empty();
      } else if (hasOneRequest) {
        operation = Optional.of(known.getFirst());
      } else if (line.rejectionCode().isPresent() || payments.isEmpty()) {
        // After a retry, an old statement's decline must not end the new payment.
        operation = Optional.empty();
      } else {
        operation =
            Optional.of(payments.get(JobLines.isApplied(line) ? paid++ % payments.size() : 0));
      }
      SettlementLine own = line.reference(operation.orElse(ledger.nameOf(line.reference())));
      named.add(otherPayment(own, job, lines).map(own::reference).orElse(own));
    }
    return named;
  }

  /**
   * Returns the ID of another payment in the report of a line that still has none. The ledger could
   * take the two for one, but under one ID they show as a duplicate.
   */
  private static Optional<String> otherPayment(
      SettlementLine line, Job job, List<SettlementLine> lines) {
    return lines.stream()
        .filter(each -> JobLines.isApplied(each) && !hasNoId(each))
        .map(SettlementLine::reference)
        .findFirst()
        .filter(_ -> JobLines.isApplied(line) && hasNoId(line))
        .filter(_ -> returns(lines) == 0 && !any(job.facts.outcomes(), LineFacts::isReturn));
  }

  /** Returns a note for each operation that is known only by the key, unless the job has it. */
  static List<Fact> notes(Job job, List<SettlementLine> named) {
    return named.stream()
        .filter(line -> hasNoId(line) && (JobLines.isApplied(line) || line.isPending()))
        .map(SettlementLine::reference)
        .distinct()
        .filter(key -> !Note.Kind.WITHOUT_ID.isAmong(job.facts.outcomes(), key))
        .filter(key -> job.storedFacts().noneMatch(it -> isNamedByProvider(it, key)))
        .<Fact>map(Note.Kind.WITHOUT_ID::about)
        .toList();
  }

  /** Some providers use the key as their own ID. */
  private static boolean isNamedByProvider(Fact fact, String key) {
    return key.equals(fact.reference())
        && fact.source() != Fact.Source.SETTLEMENT
        && fact.source() != Fact.Source.OPERATOR;
  }

  /**
   * Returns the operations that applied lines can be, in order. A month's statement lists a payment
   * that was returned, and its successful retry.
   */
  private static List<String> payments(Job job, List<String> known) {
    Ledger ledger = job.ledger();
    List<String> returned =
        only(known, name -> any(ledger.reports().about(name), it -> it.is(Fact.Status.REVERSED)));
    if (!ledger.hasSuccess()) {
      return returned.isEmpty() ? ledger.openOperation().stream().toList() : List.of();
    }
    List<String> standing =
        names(ledger.operations().all().stream().filter(ledger.operations()::hasSuccess));
    return standing.isEmpty()
        ? List.of()
        : Stream.concat(standing.stream(), returned.stream()).distinct().toList();
  }

  /**
   * Whether an applied line can be either a payment that was returned, or its retry. Only a person
   * can tell, unless the report has a payment for each request, and more payments than returns.
   */
  static boolean isAmbiguous(SettlementLine line, Job job, List<SettlementLine> lines) {
    List<Fact> stored = job.facts.outcomes();
    int payments = only(lines, JobLines::isApplied).size();
    return JobLines.isApplied(line)
        && hasNoId(line)
        && !job.ownsOperation(line.reference())
        && !job.ledger().hasSuccess()
        && (!job.ledger().reports().reversals().isEmpty()
            || (any(stored, LineFacts::isReturn)
                && any(stored, each -> each.source() == Fact.Source.OPERATOR)))
        && (payments < Math.max(2, job.ledger().requests().all().size())
            || payments <= returns(lines));
  }

  private static int returns(List<SettlementLine> lines) {
    return only(lines, line -> line.isOpposite() || line.isReversed()).size();
  }

  private static List<String> names(Stream<Operation> operations) {
    return operations.map(Operation::reference).filter(Objects::nonNull).distinct().toList();
  }

  private static boolean hasNoId(SettlementLine line) {
    return line.providerKey().isPresent()
        && line.reference().length() >= 32
        && line.providerKey().equals(WorkFilter.parseId(line.reference()));
  }
}
