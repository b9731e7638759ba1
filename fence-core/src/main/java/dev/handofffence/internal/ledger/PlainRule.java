package dev.handofffence.internal.ledger;

import static dev.handofffence.internal.ledger.Fact.Source.OPERATOR;
import static dev.handofffence.internal.ledger.Fact.Status.ACCEPTED;
import static dev.handofffence.internal.ledger.Fact.Status.REVERSED;
import static dev.handofffence.internal.ledger.Lists.any;
import static dev.handofffence.internal.ledger.Lists.concat;
import static dev.handofffence.internal.ledger.Lists.only;
import static java.util.Comparator.comparingInt;

import dev.handofffence.Effect;
import dev.handofffence.internal.ledger.Successes.Standing;
import java.util.List;
import java.util.Optional;

/**
 * Did the effect happen? This is the whole rule for a provider that names each operation at once,
 * and never uses a name twice (protocol section 5).
 *
 * <p>A <em>request</em> is an attempt that may have reached the provider, or a <em>loss</em>, which
 * stands for the attempts that a failover may have lost. An <em>operation</em> is what the provider
 * has created, such as a payment. It is reported as accepted, applied (a <em>success</em>),
 * rejected or reversed. A fact with a higher revision has reached us later.
 */
public record PlainRule(Story story) {

  /** One confirmed success is enough for "yes". "No" needs everything to be closed. */
  Effect effect() {
    if (any(story.operations(), this::isPaid)) {
      return Effect.YES;
    }
    boolean isUnknown =
        any(story.operations(), operation -> !successesOf(operation).isEmpty() || isOpen(operation))
            || any(story.requests(), this::isOpen);
    return isUnknown ? Effect.UNKNOWN : Effect.NO;
  }

  // Successes

  boolean isPaid(Operation operation) {
    return any(successesOf(operation), each -> standing(each, operation) == Standing.CONFIRMED);
  }

  /** Returns the successes that still count: those that are not void. */
  List<Fact> successesOf(Operation operation) {
    return only(operation.reports(), each -> each.isSuccess() && voiding(each).isEmpty());
  }

  /**
   * Returns the first fact that voids a success: a reversal of its operation, in whichever order
   * the two arrive, or an operator's later denial. A rejection voids nothing, because either report
   * may be the wrong one. A reversal spares only one kind of success: one that an operator records
   * after that reversal has arrived, and so in the knowledge of it.
   */
  Optional<Fact> voiding(Fact success) {
    List<Fact> reversals =
        only(
            story.reports().about(success.reference()),
            each -> each.is(REVERSED) && !(success.source() == OPERATOR && follows(success, each)));
    return concat(denialsOf(success), reversals).stream().min(comparingInt(Fact::revision));
  }

  /**
   * Returns the operators' findings of no effect that overrule a report. An operator overrules only
   * what they can have seen, and a finding that names an operation is only about that one.
   */
  private List<Fact> denialsOf(Fact report) {
    return only(
        story.reports().denials(),
        denial ->
            follows(denial, report)
                && (denial.reference() == null || denial.reference().equals(report.reference())));
  }

  /**
   * Judges a success. An operator who knew of every rejection has the last word. Any other success
   * is confirmed only if two conditions hold: its operation has no rejection, and one of this job's
   * requests can have created that operation. Here and below, {@code rejections()} includes
   * reversals.
   */
  Standing standing(Fact success, Operation operation) {
    if (success.source() == OPERATOR && !any(story.rejections(), it -> !follows(success, it))) {
      return Standing.CONFIRMED;
    } else if (!operation.rejections().isEmpty()) {
      return Standing.CONTRADICTED;
    }
    return isExplained(success, operation) ? Standing.CONFIRMED : Standing.UNEXPLAINED;
  }

  /**
   * An attempt that was answered has created that operation, and no other one. A call that timed
   * out can have created any, even if it was ruled out, because that was only an inference. So can
   * an attempt that is still sending, because a webhook often overtakes the response.
   */
  boolean isExplained(Fact success, Operation operation) {
    return operation.isOurs()
        || story.reports().isSending()
        || any(story.requests(), each -> !each.isAnswered() && each.beganBefore(success));
  }

  // Operations

  /**
   * An accepted operation is open until it is applied, rejected or reversed.
   *
   * <p>An operator's denial ends an operation only if that has had a success. Suppose that a
   * payment is accepted and reported as paid, and an operator then finds that it was not paid. Its
   * outcome has already come, so the job does not wait for another. But if the payment was only
   * accepted, it stays open even if an operator finds that the whole job has had no effect, because
   * the provider can still pay it.
   */
  boolean isOpen(Operation operation) {
    boolean hadSuccess = any(operation.reports(), Fact::isSuccess);
    return successesOf(operation).isEmpty()
        && operation.rejections().isEmpty()
        && any(
            operation.reports(),
            each -> each.is(ACCEPTED) && (!hadSuccess || denialsOf(each).isEmpty()));
  }

  // Requests

  /**
   * A request is open until it is answered or ruled out, however long nothing is heard of it. A
   * webhook never closes one, not even with a success that is later reversed: nothing shows that
   * the operation is that request's.
   */
  boolean isOpen(Request request) {
    return answerTo(request).isEmpty() && !isRuledOut(request);
  }

  /**
   * Returns the provider's answer to a request, or else to a later attempt with the same live
   * idempotency key, because a key makes only one payment. That does not hold if the later
   * attempt's operation was <em>declined</em>, which means rejected or reversed without any report
   * of a success. The provider may then free the key, and the first call can still arrive and pay.
   */
  Optional<Fact> answerTo(Request request) {
    if (request.isAnswered()) {
      return Optional.of(request.report());
    }
    return only(story.operations(), operation -> !operation.wasDeclined()).stream()
        .flatMap(operation -> operation.attempts().stream())
        .filter(later -> later.repeats(request))
        .min(comparingInt(Request::generation))
        .map(Request::report);
  }

  boolean isRuledOut(Request request) {
    return switch (request.fate()) {
      case ANSWERED -> false;
      case RULED_OUT -> true;
      case UNANSWERED ->
          any(story.reports().negativeLookups(), lookup -> rulesOut(lookup, request.report()));
    };
  }

  /**
   * A lookup that rules out or rejects the whole job closes the requests that it covers. "Not
   * found" closes no attempt, because the provider may still process a payment that it does not
   * list yet. It does close a loss, which is only a precaution: most jobs did not run at all during
   * a failover. That is a known limitation.
   */
  public static boolean rulesOut(Fact lookup, Fact request) {
    return covers(lookup, request)
        && (!lookup.is(Fact.Conclusion.NOT_FOUND) || request instanceof Fact.Loss);
  }

  /**
   * A lookup has searched only for earlier requests. A reconciler sees only the account of its own
   * worker, and an operator sees every account.
   */
  static boolean covers(Fact lookup, Fact request) {
    return follows(lookup, request)
        && (lookup.stamp().declaration() == null || lookup.declared().reaches(request.declared()));
  }

  private static boolean follows(Fact later, Fact earlier) {
    return later.revision() > earlier.revision();
  }
}
