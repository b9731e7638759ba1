package dev.handofffence.internal.ledger;

import static dev.handofffence.internal.ledger.Lists.any;
import static dev.handofffence.internal.ledger.Lists.only;

import dev.handofffence.internal.ledger.Fact.Kind;
import java.util.List;

/**
 * The rules for a provider that takes a rejected operation up again. When a declined card payment
 * is retried, such a provider answers with the same reference as before. If its answer is
 * "accepted", the retry has <em>reopened</em> the operation, and if it is "applied", the retry has
 * <em>resumed</em> it.
 *
 * <p>The operation then has several <em>tries</em>, and a rejection does not say which one it is
 * about. The order in which the reports reached us does not show that either. So a doubtful
 * rejection leaves the operation open, and a "yes" that may be false comes with a conflict.
 *
 * @param attempts the attempts that the provider has answered with this one operation
 */
record Retries(List<Request> attempts) {

  /**
   * Whether a rejection is out of date. Suppose that the bank declines payment A, an operator
   * retries the job, and the bank answers that A is being processed again. The old rejection must
   * not end the job with "no" while A can still be paid. A reversal is final, so nothing reopens
   * it.
   *
   * <p>A stalled worker's rejection also stays if it was reported after a success. The worker may
   * have sent last, and found that the bank has taken A back.
   */
  boolean haveReopened(Fact rejection, List<Fact> successes) {
    List<Request> accepted = only(attempts, each -> each.report().is(Kind.ACCEPTED));
    boolean mayBeReturn =
        any(attempts, each -> each.hasStalled() && each.report().equals(rejection))
            && any(successes, each -> each.revision() < rejection.revision());
    return !rejection.is(Kind.REVERSED)
        && !mayBeReturn
        && any(accepted, each -> canPrecede(rejection, each));
  }

  /**
   * Whether a success has replaced a rejection. Suppose that the bank declines payment A, an
   * operator retries the job, and the bank answers that A is now paid. The two answers do not
   * contradict each other, so the effect is yes. This applies only if an earlier attempt was
   * answered with A. Otherwise a webhook's decline of A may have been about the very try that is
   * now reported as paid. The success is then disputed. That is stricter than {@link
   * #haveReopened}, because wrongly keeping an operation open is safe, whereas a wrong "yes" is
   * not.
   *
   * <p>It stays yes if a webhook rejects A again, because that may be a copy of the first decline.
   * {@code lifecycle} raises a conflict instead, and only a reversal or an operator can take the
   * success back.
   *
   * <p>No attempt may have reported a rejection after the successful one ended. A stalled worker
   * may send last, and find that the bank has taken A back.
   */
  boolean haveResumed() {
    return any(
        attempts,
        each -> each.report().isSuccess() && followsRejection(each) && !isRejectedAfter(each));
  }

  private boolean isRejectedAfter(Request attempt) {
    return any(attempts, each -> each.report().isRejection() && each.namedAt() > attempt.endedAt());
  }

  /** Whether a rejection can be about an earlier try than the one that the provider accepted. */
  private boolean canPrecede(Fact rejection, Request accepted) {
    return switch (rejection.source()) {
      case WORKER, LOST_ATTEMPT -> isOfEarlierAttempt(rejection, accepted);
      case APPLICATION, SETTLEMENT -> webhookCanPrecede(rejection, accepted);
      case RECONCILER, OPERATOR, STORE -> lookupCanPrecede(rejection, accepted);
    };
  }

  /**
   * Attempts are ordered by when they began, and not by when they reported. Suppose that the second
   * attempt is told that payment A is being processed, and a stalled first worker then reports that
   * A was declined. That decline may be the older answer, so A stays open.
   */
  private boolean isOfEarlierAttempt(Fact rejection, Request accepted) {
    return any(
        attempts,
        each -> each.report().equals(rejection) && each.generation() < accepted.generation());
  }

  /**
   * A webhook that arrived before the attempt began is about an earlier try. If it has declined
   * payment A, and the retry is then told that A is being processed, A is open again.
   *
   * <p>After a retry, even a webhook that arrives later can be about an earlier try. The bank may
   * deliver the webhook for the first decline after it has accepted A again. A may still be paid,
   * so it stays open.
   */
  private boolean webhookCanPrecede(Fact rejection, Request accepted) {
    // A webhook's rejection has the generation of the last attempt that had begun when it arrived.
    boolean arrivedBefore = rejection.generation() < accepted.generation();
    return arrivedBefore || followsRejection(accepted);
  }

  /**
   * A lookup is judged like a webhook, except that it tells the present status and is never an old
   * copy. If it finds A declined after the retry's claim has ended, then the retry has failed too.
   * That is how a reopened payment can end with "no".
   */
  private boolean lookupCanPrecede(Fact rejection, Request accepted) {
    return rejection.revision() < accepted.endedAt() && webhookCanPrecede(rejection, accepted);
  }

  /**
   * Whether an attempt took the operation up again after the try of an earlier attempt had failed.
   */
  private boolean followsRejection(Request attempt) {
    return any(attempts, each -> each.generation() < attempt.generation() && mustHaveFailed(each));
  }

  /**
   * Whether the operation must have ended without an effect for an attempt, given that another
   * attempt has followed. The attempt need not have reported that itself. If it was told that
   * payment A is accepted or paid, the job could not send again until A was rejected, reversed or
   * denied by an operator. All of these count as the end of A's first try.
   *
   * <p>That holds only if the attempt named A before its claim ended. Suppose that a stalled worker
   * reports A as accepted after the attempt that took over has reported A as paid. Those two merely
   * overlapped, so if a webhook rejects A, it disputes the success.
   */
  private static boolean mustHaveFailed(Request earlier) {
    boolean wasNamedOnTime = earlier.permit() != null && earlier.firstReport().reference() != null;
    return earlier.report().isRejection() || wasNamedOnTime;
  }
}
