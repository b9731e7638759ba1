package dev.handofffence.internal.ledger;

import static dev.handofffence.internal.ledger.Lists.any;
import static dev.handofffence.internal.ledger.Lists.only;
import static java.util.Comparator.comparing;
import static java.util.Objects.requireNonNullElse;

import dev.handofffence.internal.ledger.Fact.Acknowledgment;
import dev.handofffence.internal.ledger.Fact.Status;
import dev.handofffence.operator.PermitState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Quirk: a provider takes a request, and names its operation only later, as a bank does with a file
 * of transfers. Such an attempt is in a file, or has an {@link Acknowledgment}. <b>It counts as
 * answered by a payment if it is the job's only open request, or else by a decline that an
 * acknowledgment names.</b> Until then, it is an open request.
 *
 * <p>No other decline answers it. A bank that receives a file twice can refuse the copy first, and
 * pay the original a day later. It can also hold the copy, so a pending operation is no answer
 * either.
 */
final class LateNames {
  private final List<Permit> senders;
  private final List<Fact> facts;
  private final List<Fact> acknowledgments;

  /** What the reports of such attempts mean. It is filled from the first attempt to the last. */
  private final Map<Fact, Fact> meanings = new HashMap<>();

  private LateNames(List<Permit> permits, List<Fact> facts) {
    this.senders = only(permits, Permit::wasAbleToSend);
    this.facts = facts;
    this.acknowledgments = only(facts, Acknowledgment.class::isInstance);
    for (Permit permit : permits) {
      List<Fact> own = only(acknowledgments, each -> each.generation() == permit.generation());
      if (!own.isEmpty() || permit.file() != null) {
        for (Fact report : only(facts, each -> isReportOf(permit, each))) {
          if (report instanceof Fact.Unanswered
              || (report instanceof Fact.NotSent && !own.isEmpty())) {
            meanings.put(report, meaningOf(report, permit, own));
          }
        }
      }
    }
  }

  static List<Fact> apply(List<Permit> permits, List<Fact> facts) {
    return facts.stream().map(new LateNames(permits, facts)::rewritten).toList();
  }

  /** An acknowledgment's name has served its purpose here, and is no report about the operation. */
  private Fact rewritten(Fact fact) {
    return fact instanceof Acknowledgment
        ? new Acknowledgment(fact.stamp(), null, fact.timeout())
        : meanings.getOrDefault(fact, fact);
  }

  private static boolean isReportOf(Permit permit, Fact fact) {
    return fact.source() == Fact.Source.WORKER && fact.generation() == permit.generation();
  }

  private Fact meaningOf(Fact report, Permit permit, List<Fact> own) {
    Optional<Fact> payment = paymentOf(report);
    Optional<Fact> decline = namedDecline(own).or(() -> declineOfEarlierVersion(report, permit));
    if (payment.isPresent()) {
      return accepted(report, report.stamp(), payment.get().reference());
    } else if (own.isEmpty()) {
      return report;
    } else if (decline.isPresent()) {
      Fact it = decline.get();
      return new Fact.Outcome(
          report.stamp(), Status.REJECTED, it.reference(), it.code(), null, false);
    }
    // "The file never arrived" does not cover the bank's later word that it has the file.
    int heardAt = Math.max(report.revision(), own.getFirst().revision());
    return accepted(
        report,
        new Fact.Stamp(report.source(), report.generation(), heardAt, report.declared()),
        null);
  }

  private static Fact accepted(Fact report, Fact.Stamp stamp, @Nullable String operation) {
    return new Fact.Outcome(
        stamp, Status.ACCEPTED, operation, report.code(), null, report.followsRepeat());
  }

  /**
   * Returns the payment that must be the request's. If an upload has timed out, and the bank
   * accepts the next one, a payment can be that of either. If the bank has executed a file twice,
   * and has returned one payment, the one that stands is the job's.
   */
  private Optional<Fact> paymentOf(Fact request) {
    if (any(facts, other -> isEarlierAndOpen(other, request))) {
      return Optional.empty();
    }
    return newOperations(request, Fact::isSuccess)
        .filter(paid -> !any(about(paid.reference()), LateNames::isDoubt))
        .min(comparing(paid -> any(about(paid.reference()), Fact::isRejection)));
  }

  /** A success that a statement disputes may be a fee or a copy, and leaves the request open. */
  private static boolean isDoubt(Fact fact) {
    return fact.is(Status.REJECTED) && fact.source() == Fact.Source.SETTLEMENT;
  }

  private boolean isEarlierAndOpen(Fact other, Fact request) {
    return other.isRequest()
        && (other.generation() < request.generation() || other.source() == Fact.Source.LOST_ATTEMPT)
        && !Request.of(rewritten(other), null).isAnswered()
        && !isRuledOut(rewritten(other));
  }

  private boolean isRuledOut(Fact request) {
    return any(facts, it -> it instanceof Fact.NegativeLookup && PlainRule.rulesOut(it, request));
  }

  private Optional<Fact> namedDecline(List<Fact> own) {
    return own.stream()
        .flatMap(each -> about(each.reference()).stream())
        .filter(Fact::isRejection)
        .findFirst();
  }

  /**
   * Schema version 2 has ended a job's first request with any decline, and has stored that only in
   * the permit's state. The application has acted on it, so it stands, and the job can be retried.
   * A permit that was ruled out has the same state, even when its worker then reports late.
   */
  private Optional<Fact> declineOfEarlierVersion(Fact request, Permit permit) {
    return permit.state() == PermitState.NO_EFFECT
            && request instanceof Fact.Unanswered
            && !isRuledOut(requireNonNullElse(permit.report(), request))
        ? newOperations(request, Fact::isRejection).findFirst()
        : Optional.empty();
  }

  /** Returns outcomes of the operations that appeared with a request, and are no other's. */
  private Stream<Fact> newOperations(Fact request, Predicate<Fact> isWanted) {
    return facts.stream()
        .filter(each -> isWanted.test(each) && each.reference() != null)
        .filter(each -> appearedWith(request.generation(), about(each.reference()), senders));
  }

  private List<Fact> about(@Nullable String operation) {
    return only(
        facts,
        each -> each.status() != null && operation != null && operation.equals(each.reference()));
  }

  /**
   * Whether an operation's first outcome arrived while the attempt was the last that could have
   * sent. A copy of last week's decline is not about the retry. An operation without an outcome
   * keeps the job from sending, so it can only be that of the last attempt.
   */
  static boolean appearedWith(int attempt, List<Fact> about, List<Permit> senders) {
    int first =
        only(about, Fact::isVerdict).stream()
            .mapToInt(Fact::generation)
            .min()
            .orElse(Integer.MAX_VALUE);
    return first >= attempt
        && !any(about, Fact::isOfAttempt)
        && !any(senders, each -> each.generation() > attempt && each.generation() <= first);
  }
}
