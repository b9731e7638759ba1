package dev.handofffence.internal.ledger;

import static dev.handofffence.internal.ledger.Fact.Status.ACCEPTED;
import static dev.handofffence.internal.ledger.Fact.Status.REJECTED;
import static dev.handofffence.internal.ledger.Lists.any;
import static dev.handofffence.internal.ledger.Lists.only;

import dev.handofffence.internal.ledger.Fact.Source;
import java.util.List;

/**
 * Quirk: a provider takes a declined operation up again. When a declined card payment is retried,
 * it answers with the same reference as before. The operation then has several <em>tries</em>, and
 * a decline does not say which one it is about. <b>A decline that may be about an earlier try is
 * left out.</b>
 *
 * <p>The order in which the reports reached us does not show the order of the tries. So a doubtful
 * decline leaves the operation open, and a "yes" that may be false comes with a conflict.
 */
record ReusedReferences(Story story, Operation operation) {

  static Story apply(Story story) {
    return story.withOperations(
        each -> each.withRejections(new ReusedReferences(story, each).currentRejections()));
  }

  private List<Fact> currentRejections() {
    if (isResumed(operation.attempts()) && !successesOf(operation).isEmpty()) {
      return List.of();
    }
    // A reversal is final, so it is never out of date.
    return only(
        operation.rejections(),
        each -> !each.is(REJECTED) || !(isReopened(each) || mayBeReopened(each)));
  }

  // The retry is paid

  /**
   * Whether a success has replaced the rejections. Suppose that the bank declines payment A, an
   * operator retries the job, and the bank answers that A is now paid. The two answers do not
   * contradict each other, so the effect is yes. It stays yes if a webhook rejects A again, because
   * that may be a copy of the first decline. {@code lifecycle} raises a conflict instead.
   *
   * <p>An earlier attempt must have been answered with A. Otherwise a webhook's decline may have
   * been about the very try that is now reported as paid. And no attempt may have reported a
   * rejection after the successful one ended, because a stalled worker may send last, and find that
   * the bank has taken A back.
   */
  static boolean isResumed(List<Request> attempts) {
    List<Request> declined = only(attempts, each -> each.report().isRejection());
    return any(
        only(attempts, each -> each.report().isSuccess()),
        paid ->
            followsFailedTry(paid, attempts)
                && !any(declined, each -> answeredAt(each) > paid.endedAt()));
  }

  /**
   * Whether an earlier attempt's try must have failed. That attempt need not have reported it. If
   * it was told that payment A is accepted or paid, the job could not send again until A was
   * rejected, reversed or denied by an operator.
   *
   * <p>That holds only if it named A before its claim ended. Suppose that a stalled worker reports
   * A as accepted after the attempt that took over has reported A as paid. Those two merely
   * overlapped, so if a webhook rejects A, it disputes the success.
   */
  private static boolean followsFailedTry(Request attempt, List<Request> attempts) {
    return any(
        only(attempts, each -> each.generation() < attempt.generation()),
        earlier ->
            earlier.report().isRejection()
                || (earlier.permit() != null && earlier.firstReport().reference() != null));
  }

  // The retry is accepted

  /**
   * Whether an attempt was accepted after the try that a decline can be about. Suppose that the
   * bank declines payment A, an operator retries the job, and the bank answers that A is being
   * processed again. The old decline must not end the job with "no" while A can still be paid.
   *
   * <p>A stalled worker's decline stays if it was reported after a success. The worker may have
   * sent last, and found that the bank has taken A back.
   */
  private boolean isReopened(Fact decline) {
    boolean mayBeReturn =
        any(operation.attempts(), each -> hasStalled(each) && each.report().equals(decline))
            && any(successesOf(operation), each -> each.revision() < decline.revision());
    return !mayBeReturn && any(accepted(), each -> canPrecede(decline, each));
  }

  /**
   * Whether a decline can be about an earlier try than the one that the provider has accepted.
   *
   * <ul>
   *   <li>Attempts are ordered by when they began, and not by when they reported.
   *   <li>A webhook that arrived before the attempt began is about an earlier try. After a retry,
   *       so may be one that arrives later, because it can be a late copy.
   *   <li>A lookup is never an old copy. If it finds the operation declined after the retry's claim
   *       has ended, the retry has failed too. That is how a reopened payment can end with "no".
   * </ul>
   */
  private boolean canPrecede(Fact decline, Request accepted) {
    if (decline.isOfAttempt()) {
      return any(
          operation.attempts(),
          each -> each.report().equals(decline) && each.generation() < accepted.generation());
    }
    return (canBeCopy(decline) || decline.revision() < accepted.endedAt())
        && (!accepted.beganBefore(decline) || followsFailedTry(accepted, operation.attempts()));
  }

  // Nobody has seen the earlier try

  /**
   * Whether a decline may be older than a pending try, although the attempts do not show two tries.
   * That is so if the operation was seen pending after the decline, if an earlier call had no
   * reference, or if a worker has stalled.
   *
   * <p>This is only a suspicion, so it upholds no success, not even one without a reference, which
   * may be that of this operation.
   */
  private boolean mayBeReopened(Fact decline) {
    if (!operation.wasDeclined()
        || any(story.operations(), it -> it.reference() == null && !successesOf(it).isEmpty())) {
      return false;
    }
    List<Fact> sightings = only(operation.reports(), it -> it.is(ACCEPTED) && !it.isOfAttempt());
    return any(sightings, each -> each.revision() > decline.revision())
        || (canBeCopy(decline) && any(operation.attempts(), this::followsUnnamedTry))
        || any(accepted(), each -> hasStalled(each) && mayHaveSentAfter(each, decline));
  }

  /**
   * Whether the job was allowed to run again before an attempt, after a call whose operation nobody
   * had named. Suppose that a call is told just "declined", and the retry is told that payment A is
   * being processed. A webhook that declines A may be about the first call, so A stays open until a
   * lookup. The same holds if a lookup has closed the first call.
   *
   * <p>A loss counts only if a reconciler has closed it, which can then check a decline too. After
   * a release, every declined debit would otherwise wait for its timeout and a person.
   */
  private boolean followsUnnamedTry(Request attempt) {
    Reports reports = story.reports();
    for (Permit earlier : only(reports.permits(), Permit::wasAbleToSend)) {
      // The retry of a finished job skips a generation.
      boolean hasStoppedJob = reports.permit(earlier.generation() + 1) == null;
      if (earlier.generation() < attempt.generation()
          && any(
              reports.of(earlier),
              each -> each.reference() == null && (each.isRejection() || hasStoppedJob))) {
        return true;
      }
    }
    boolean followsTimeout =
        any(
            story.requests(),
            it -> !it.isLoss() && it.generation() < attempt.generation() && it.hasUnansweredCall());
    return any(
        only(reports.negativeLookups(), lookup -> lookup.revision() < attempt.endedAt()),
        lookup -> followsTimeout || lookup.source() == Source.RECONCILER);
  }

  /**
   * Whether a stalled worker may have taken a declined operation up again. Suppose that the attempt
   * that has taken over is told that payment A is declined. The first worker then wakes up and
   * sends, and the bank processes A again. Only a lookup after that worker's report can end A.
   *
   * <p>An earlier attempt can have left the declined operation behind too. Only a decline that
   * arrived before any other attempt began must be about the worker's own try.
   */
  private boolean mayHaveSentAfter(Request stalled, Fact decline) {
    if (!canBeCopy(decline) && !decline.isOfAttempt() && decline.revision() > answeredAt(stalled)) {
      return false;
    }
    List<Request> others =
        only(story.requests(), each -> !each.isLoss() && !each.report().equals(stalled.report()));
    return any(others, each -> each.beganBefore(decline))
        || any(story.reports().refusedCalls(), each -> each.generation() <= decline.generation());
  }

  private static boolean canBeCopy(Fact decline) {
    return decline.source() == Source.APPLICATION || decline.source() == Source.SETTLEMENT;
  }

  /** Whether an attempt answered only after its claim had ended or was lost. */
  private static boolean hasStalled(Request attempt) {
    return attempt.permit() == null || answeredAt(attempt) > attempt.endedAt();
  }

  private static int answeredAt(Request attempt) {
    Fact first = attempt.firstReport();
    return (first.reference() != null ? first : attempt.report()).revision();
  }

  private List<Request> accepted() {
    return only(operation.attempts(), each -> each.report().is(ACCEPTED));
  }

  private List<Fact> successesOf(Operation other) {
    return new PlainRule(story).successesOf(other);
  }
}
