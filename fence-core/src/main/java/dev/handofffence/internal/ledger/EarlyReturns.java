package dev.handofffence.internal.ledger;

import static dev.handofffence.internal.ledger.Lists.any;
import static dev.handofffence.internal.ledger.Lists.only;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Quirk: a bank books a return under a reference of its own, and we hear of it before the payment.
 * <b>A return that is noted as {@link Note.Kind#EARLY_RETURN} reverses the first payment that
 * follows,</b> whoever but an operator reports it, just as if that payment had come first.
 */
final class EarlyReturns {

  private EarlyReturns() {}

  static List<Fact> apply(List<Fact> facts, List<Fact> notes) {
    Fact back =
        facts.stream()
            .filter(each ->
                each.is(Fact.Status.REVERSED)
                    && Note.Kind.EARLY_RETURN.isAmong(notes, each.reference()))
            .findFirst()
            .orElse(null);
    Fact payment = back == null ? null : returnedPayment(back, facts, notes).orElse(null);
    if (back == null || payment == null) {
      return facts;
    }
    var stamp = new Fact.Stamp(back.source(), payment.generation(), payment.revision(), null);
    List<Fact> all = new ArrayList<>(facts);
    all.add(
        facts.indexOf(payment),
        new Fact.Outcome(
            stamp, Fact.Status.REVERSED, payment.reference(), back.code(), null, false));
    return all;
  }

  /**
   * Returns the first payment, unless it may be that of a later or lost attempt, has come together
   * with another, or was not booked once with the job's amount.
   */
  private static Optional<Fact> returnedPayment(Fact back, List<Fact> facts, List<Fact> notes) {
    List<Fact> payments = only(facts, Fact::isSuccess);
    return payments.stream()
        .findFirst()
        .filter(it -> it.reference() != null && !isAbout(it, back))
        .filter(it -> it.source() != Fact.Source.OPERATOR && !it.isOfAttempt())
        .filter(it -> it.generation() == back.generation())
        .filter(it ->
            !any(facts, each -> each instanceof Fact.Loss && each.revision() <= it.revision()))
        .filter(
            it -> !any(payments, each -> each.revision() == it.revision() && !isAbout(each, it)))
        .filter(it -> !Note.Kind.OTHER_AMOUNT.isAmong(notes, it.reference()))
        .filter(it -> !Note.Kind.LISTED_TWICE.isAmong(notes, it.reference()));
  }

  private static boolean isAbout(Fact fact, Fact other) {
    return fact.reference() != null && fact.reference().equals(other.reference());
  }
}
