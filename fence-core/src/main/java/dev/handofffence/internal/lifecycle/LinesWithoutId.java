package dev.handofffence.internal.lifecycle;

import dev.handofffence.internal.ledger.Ledger;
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
      named.add(operation.map(line::reference).orElse(line));
    }
    return named;
  }

  /**
   * Returns the operations that applied lines can be, in order. A month's statement lists a payment
   * that was returned, and its successful retry.
   */
  private static List<String> payments(Job job, List<String> known) {
    Ledger ledger = job.ledger();
    List<String> returned = known.stream().filter(job::hasReversal).toList();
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
   * can tell.
   */
  static boolean isAmbiguous(SettlementLine line, Job job) {
    return JobLines.isApplied(line)
        && hasNoId(line)
        && !job.ownsOperation(line.reference())
        && !job.ledger().hasSuccess()
        && !job.ledger().reports().reversals().isEmpty();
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
