package dev.handofffence.internal.ledger;

import java.util.List;

/**
 * The provider has taken an operation back permanently (protocol section 5).
 *
 * @param hasSingleOrigin whether requests can have created the operation, and cannot have created a
 *     second one
 */
public record Reversal(Fact report, boolean hasSingleOrigin) {

  /** Whether a request can have created nothing but the reversed operation. */
  public boolean accountsFor(Request request) {
    return hasSingleOrigin && request.canBeOriginOf(report);
  }

  /** A loss can stand for several attempts, so one reversal does not close it. */
  boolean closes(Request request) {
    return !request.isLoss() && accountsFor(request);
  }

  /**
   * Whether a success must be about the reversed operation. Only an operator who knew of the
   * reversal can overrule it.
   *
   * @param origins the requests that can have caused the success
   */
  boolean voids(Fact success, List<Request> origins) {
    if (success.source() == Fact.Source.OPERATOR && success.revision() > report.revision()) {
      return false;
    }
    return success.reference() == null
        ? hasSingleOrigin && origins.stream().allMatch(this::accountsFor)
        : success.reference().equals(report.reference());
  }
}
