package dev.handofffence.internal.ledger;

import static dev.handofffence.internal.ledger.Lists.any;
import static dev.handofffence.internal.ledger.Lists.concat;
import static dev.handofffence.internal.ledger.Lists.only;
import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.List;

/**
 * Quirk: somebody reports just "paid" or "declined", without a reference. That is an operation of
 * its own in the {@link Story}, but may really be any of the others. <b>A success therefore takes
 * over the rejections and the origin of the operations that it may be.</b>
 */
final class UnnamedOutcomes {

  private UnnamedOutcomes() {}

  static Story apply(Story reported) {
    if (!any(reported.operations(), each -> each.reference() == null)) {
      return reported;
    }
    Story story = reported.withOperations(each -> withOrigin(each, new PlainRule(reported)));
    PlainRule rule = new PlainRule(story);
    List<Operation> named = only(story.operations(), each -> each.reference() != null);
    boolean hasNamedPayment = any(named, rule::isPaid);
    return story.withOperations(each -> {
      if (each.reference() != null || !each.reports().getFirst().isSuccess()) {
        return each;
      }
      // Once a named payment is confirmed, every plain "paid" is taken to be about it. The job then
      // gets the result that its attempt has reported, although an earlier payment was returned.
      return hasNamedPayment
          ? each.asOurs().withRejections(List.of())
          : withRejectionsOf(named, each, rule);
    });
  }

  /**
   * Explains a success that no attempt has reported. If our attempt reports just "paid", and a
   * webhook reports payment A, that is our payment. If the attempt was told just "declined", the
   * webhook contradicts it, unless another request can have paid.
   */
  private static Operation withOrigin(Operation operation, PlainRule rule) {
    List<Fact> successes = rule.successesOf(operation);
    if (any(successes, each -> rule.isExplained(each, operation))) {
      return operation;
    }
    List<Operation> origins =
        only(
            rule.story().operations(),
            other ->
                (operation.reference() == null || other.reference() == null)
                    && any(other.attempts(), attempt -> any(successes, attempt::beganBefore)));
    if (any(origins, origin -> mayHaveSucceeded(origin, rule))) {
      return operation.asOurs();
    }
    List<Fact> against = new ArrayList<>();
    for (Operation origin : origins) {
      against.addAll(concat(origin.rejections(), rule.story().reports().denials()));
    }
    return operation.withRejections(concat(operation.rejections(), against));
  }

  /**
   * A named operation explains nothing once it is void. If an operator has denied payment A, a
   * reconciler's plain "paid" may just have seen A again. If the attempt had reported just "paid",
   * nothing shows that the operator has checked the right payment, so the reconciler is believed,
   * with a conflict.
   */
  private static boolean mayHaveSucceeded(Operation origin, PlainRule rule) {
    return origin.reference() == null
        ? !origin.wasDeclined()
        : !rule.successesOf(origin).isEmpty() || rule.isOpen(origin);
  }

  /**
   * Disputes a success without a reference. Suppose that our attempt reports just "paid", and a
   * webhook then rejects payment A. That may well be the attempt's payment.
   *
   * <p>A rejection without a reference is not taken over, because it speaks only of its own
   * attempt. If the first attempt is told just "declined", the retry's "paid" is believed.
   */
  private static Operation withRejectionsOf(List<Operation> named, Operation paid, PlainRule rule) {
    List<Fact> against = new ArrayList<>(paid.rejections());
    for (Operation other : only(named, each -> !wouldStandAs(each, paid, rule))) {
      against.addAll(other.ownRejections());
    }
    return paid.withRejections(against);
  }

  /**
   * Whether a success would be believed if it had named a rejected operation. Suppose that payment
   * A is declined, and the retry reports just "paid". Either it has made a new payment or it has
   * resumed A, and the effect is yes in both cases.
   *
   * <p>That changes if the bank then returns A. Had the retry resumed A, the money would now be
   * back, so its success is disputed.
   */
  private static boolean wouldStandAs(Operation named, Operation paid, PlainRule rule) {
    Fact success = paid.reports().getFirst().about(requireNonNull(named.reference()));
    return ReusedReferences.isResumed(concat(named.attempts(), paid.attempts()))
        && rule.voiding(success).isEmpty();
  }
}
