package dev.handofffence.internal.ledger;

import static dev.handofffence.internal.ledger.Lists.any;
import static dev.handofffence.internal.ledger.Lists.only;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a request has created at the provider, such as a payment (protocol section 5). The quirks
 * can rewrite the last two components.
 *
 * @param reference null if a success or a rejection was reported without one
 * @param attempts the attempts that the provider has answered with this operation
 * @param reports all outcomes that were reported about it
 * @param rejections the facts that speak against it. At first, those are the rejections and
 *     reversals among its reports.
 * @param isOurs whether it counts as created by a request that was answered. At first, that is so
 *     if it has attempts.
 */
public record Operation(
    @Nullable String reference,
    List<Request> attempts,
    List<Fact> reports,
    List<Fact> rejections,
    boolean isOurs) {

  /** Whether the provider has answered one of our attempts with this operation. */
  public boolean isOfAttempt() {
    return !attempts.isEmpty();
  }

  /** Returns the rejections that count, and were reported about this very operation. */
  public List<Fact> ownRejections() {
    return only(rejections, reports::contains);
  }

  /** Whether nothing but its amount speaks against the operation. */
  public boolean isOnlyDoubted() {
    return !rejections.isEmpty() && !any(rejections, each -> !(each instanceof Fact.Doubt));
  }

  /** Whether the operation has failed without ever being paid. */
  boolean wasDeclined() {
    return any(reports, Fact::isRejection) && !any(reports, Fact::isSuccess);
  }

  Operation withRejections(List<Fact> others) {
    return new Operation(reference, attempts, reports, others, isOurs);
  }

  Operation asOurs() {
    return new Operation(reference, attempts, reports, rejections, true);
  }
}
