package dev.handofffence.internal.ledger;

import static dev.handofffence.internal.ledger.Lists.any;
import static dev.handofffence.internal.ledger.Lists.concat;
import static dev.handofffence.internal.ledger.Lists.only;

import java.util.List;

/**
 * Quirk: an idempotency key repeats its first response, whatever has become of that payment.
 * Suppose that an operator finds that payment A was not paid, and an attempt then reports A as paid
 * again. <b>The operator's denial then counts as a rejection of A,</b> which disputes the success.
 */
final class ReplayedSuccesses {

  private ReplayedSuccesses() {}

  static Story apply(Story story) {
    PlainRule rule = new PlainRule(story);
    return story.withOperations(operation -> {
      List<Fact> answers = only(rule.successesOf(operation), Fact::isOfAttempt);
      List<Fact> denials =
          only(operation.reports(), Fact::isSuccess).stream()
              .flatMap(success -> rule.voiding(success).stream())
              .filter(denial -> any(answers, answer -> answer.revision() > denial.revision()))
              .toList();
      return operation.withRejections(concat(operation.rejections(), denials));
    });
  }
}
