package dev.handofffence.internal.ledger;

import static dev.handofffence.internal.ledger.Lists.only;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * A job's facts, sorted into what we have sent and what the provider has created. The quirks
 * rewrite a story, and the {@link PlainRule} reads it.
 */
record Story(Reports reports, List<Request> requests, List<Operation> operations) {

  /**
   * Groups the outcomes by their reference. Each success or rejection without one is an operation
   * of its own. If two attempts without an idempotency key both report just "paid", nothing shows
   * that they mean the same payment, so an operator is told of a duplicate.
   */
  static Story of(Reports reports) {
    List<Request> requests = new ArrayList<>();
    for (Fact report : only(reports.all(), Fact::isRequest)) {
      boolean hasPermit = report.source() == Fact.Source.WORKER;
      requests.add(Request.of(report, hasPermit ? reports.permit(report.generation()) : null));
    }
    List<Operation> operations = new ArrayList<>();
    Set<String> seen = new HashSet<>();
    for (Fact report : only(reports.all(), Fact.Outcome.class::isInstance)) {
      String name = report.reference();
      if (name == null ? report.isVerdict() : seen.add(name)) {
        List<Fact> about = name == null ? List.of(report) : reports.about(name);
        List<Request> attempts = only(requests, each -> about.contains(each.report()));
        operations.add(
            new Operation(
                name, attempts, about, only(about, Fact::isRejection), !attempts.isEmpty()));
      }
    }
    return new Story(reports, List.copyOf(requests), List.copyOf(operations));
  }

  /** Returns the rejections that count, whether they are about one operation or the whole job. */
  List<Fact> rejections() {
    List<Fact> all = new ArrayList<>();
    operations.forEach(each -> all.addAll(each.ownRejections()));
    return Lists.concat(all, only(reports.negativeLookups(), Fact::isRejection));
  }

  Story withRequests(UnaryOperator<Request> rewrite) {
    return new Story(reports, requests.stream().map(rewrite).toList(), operations);
  }

  Story withOperations(UnaryOperator<Operation> rewrite) {
    return new Story(reports, requests, operations.stream().map(rewrite).toList());
  }
}
