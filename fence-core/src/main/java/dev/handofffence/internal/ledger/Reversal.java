package dev.handofffence.internal.ledger;

import java.util.List;

/**
 * The provider has taken an operation back permanently, as when a bank returns a debit (protocol
 * section 5). A rejection only contradicts a success, but a reversal explains it: the money was
 * paid, and has come back.
 *
 * @param hasSingleOrigin whether a request that can have created the operation began before it was
 *     first reported, and all such requests together can have created no second one. That is so if
 *     there was only one call, or if all calls had the same live key. A loss counts as one call
 *     here, although it can stand for several attempts.
 */
public record Reversal(Fact report, boolean hasSingleOrigin) {

  /**
   * Whether the reversed operation is the one that a request has created, if it has created any. If
   * the job's only call has timed out and a payment is returned, that was the call's payment, and
   * the effect is no. After two such calls without a key, the other one may have paid too, and the
   * effect stays unknown.
   */
  public boolean accountsFor(Request request) {
    return hasSingleOrigin && request.canBeOriginOf(report);
  }

  /**
   * Whether this reversal shows that a request has had no lasting effect, which closes the request.
   * That is never so for a loss, because a loss can stand for several attempts. If one payment is
   * returned after a failover, another lost attempt may have made a second one.
   */
  boolean closes(Request request) {
    return !request.isLoss() && accountsFor(request);
  }

  /**
   * Whether this reversal takes a success back, in whichever order the two have arrived. The bank
   * may report a return before our stalled worker reports that the same payment was made. That
   * success is old news, and the effect is no.
   *
   * @param origins the requests that can have caused the success
   */
  boolean voids(Fact success, List<Request> origins) {
    return !isOverruledBy(success) && mustBeSameOperation(success, origins);
  }

  /**
   * Only an operator who knew of the reversal can overrule it. If the bank has reported a return in
   * error, the operator who sees the money on the statement needs a way to say so.
   */
  private boolean isOverruledBy(Fact success) {
    return success.source() == Fact.Source.OPERATOR && success.revision() > report.revision();
  }

  /**
   * Whether a success must be about the reversed operation. If the success has no reference, that
   * is so when the reversal accounts for every request that can have caused it. Suppose that the
   * job's one attempt has reported just "paid", and the bank later returns payment A. That attempt
   * must have made A, so its success is void.
   *
   * <p>If that request is a loss, this is a guess, because the lost attempts may have paid twice.
   * The reversal does not {@linkplain #closes close} that loss, so the effect stays unknown until
   * other evidence does.
   */
  private boolean mustBeSameOperation(Fact success, List<Request> origins) {
    return success.reference() == null
        ? hasSingleOrigin && origins.stream().allMatch(this::accountsFor)
        : success.reference().equals(report.reference());
  }
}
