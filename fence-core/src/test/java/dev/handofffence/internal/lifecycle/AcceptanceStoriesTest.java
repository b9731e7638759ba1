package dev.handofffence.internal.lifecycle;

import org.junit.jupiter.api.Test;

/** The step {@code attempt pending} without an operation is {@code Outcome.accepted}. */
class AcceptanceStoriesTest {

  @Test
  void firstTry_settlesWithoutAPerson() {
    Scenario.verify(
        """
        unkeyed: attempt pending -> state awaiting_outcome, effect unknown, reference none, due 5m
        manual: attempt pending, webhook applied a -> state succeeded, effect yes, reference a, conflicts none
        manual: attempt pending, status rejected a final -> state failed, effect no, reference a, code rejected_a, permits no_effect
        manual: attempt pending, report applied a, report reversed a -> state succeeded, effect no, code reversed_a, conflicts none
        manual: attempt pending, webhook reversed a, webhook applied a -> state failed, effect no, conflicts none
        manual: attempt pending, report accepted a, status rejected a final -> state failed, effect no
        [Waits.newTimeout] manual: attempt pending, wait 1m, report accepted a -> state awaiting_outcome, reference a, due 4m
        unkeyed: attempt pending, lookup applied a -> state succeeded, reference a, conflicts none
        unkeyed: attempt pending, wait 5m, lookup rejected a -> state failed, effect no
        unkeyed: attempt pending, lookup accepted a, lookup rejected, wait 5m, lookup rejected a -> state failed, reference a
        manual: send, webhook applied a, end pending -> state succeeded, conflicts none
        manual: send, status rejected a final, end pending -> state failed, effect no
        manual: send, report accepted a, end pending -> state awaiting_outcome, reference a, due 5m
        manual: send, end expired, late pending -> state awaiting_outcome, due 5m
        manual: send, end expired, status rejected a final, late pending -> state failed, effect no
        [Cause.Ended.isRepeat] manual: send, end expired, late pending, status rejected a final, late pending -> written false, effect no
        """);
  }

  @Test
  void timeout_outlastsAClaimAndADispute() {
    Scenario.verify(
        """
        [Waits.acknowledgedUntil] keyed: send, end expired, claim, late pending, wait 30s, end expired -> state awaiting_outcome, due 4m
        keyed: send, end expired, claim, late pending, wait 510s, end expired -> state awaiting_outcome, due -4m
        [Lookup.quietSince] unkeyed: send, end expired, resolve ruled_out, claim, late pending, end expired, wait 9m, lookup rejected -> effect unknown
        unkeyed: send, end expired, resolve ruled_out, claim, late pending, end expired, wait 10m, lookup rejected -> state failed, effect no
        unkeyed: attempt pending for=720h, report rejected a and applied a, resolve rejected a, wait 719h, lookup rejected a -> effect unknown, due 1h
        unkeyed: send filed, file accepted in=1 for=720h, end ambiguous, report rejected a and applied a, resolve rejected a -> due 720h
        unkeyed: attempt pending for=720h, report rejected a and applied a, report reversed a and accepted b, report rejected b, wait 337h, lookup rejected b -> effect unknown
        [Waits.dueAt] unkeyed: attempt pending for=720h, untimed, report rejected a and applied a, resolve rejected a -> due 720h
        keyed: send, end expired, claim, late pending, untimed, end expired -> due 336h
        """);
  }

  @Test
  void latestTimeout_applies_andACopyExtendsNone() {
    Scenario.verify(
        """
        [Fact.Acknowledgment.repeats] unkeyed: attempt pending filed, file accepted in=1 for=720h, webhook rejected a, wait 1h, lookup rejected a -> effect unknown, due 719h
        unkeyed: attempt pending filed for=720h, file accepted in=1 -> written false, due 720h
        unkeyed: attempt ambiguous filed, file accepted in=1, wait 2m, file accepted in=1 -> written false, due 3m
        unkeyed: send filed, status rejected a final in=1, file accepted in=1 -> written false
        unkeyed: send, end expired, resolve ruled_out, send, late pending, end pending a for=720h -> due 720h
        unkeyed: attempt pending filed for=120h, wait 96h, file accepted in=1 for=96h -> due 96h
        unkeyed: attempt pending filed for=120h, wait 24h, file accepted in=1 for=345601s -> written false, due 96h
        unkeyed: attempt pending filed, untimed, file accepted in=1 for=720h -> due 720h
        unkeyed: send filed, end expired, file accepted in=1, late pending for=720h -> due 720h
        unkeyed: send filed, file accepted in=1 for=720h, end pending -> due 720h
        keyed: send, end expired, wait 1m, send, late pending for=720h, end pending -> due 720h
        unkeyed: attempt pending filed for=720h, status rejected a final in=1, retry, attempt pending filed -> due 5m
        """);
  }

  @Test
  void acceptance_reopensARequest_whateverACopyHasGot() {
    Scenario.verify(
        """
        [Member.isAnswered] unkeyed: attempt ambiguous filed, wait 6m, lookup ruled_out, status rejected a in=1, file accepted in=1 -> state awaiting_outcome, due 5m
        unkeyed: attempt ambiguous filed, wait 6m, lookup ruled_out, report accepted a, file accepted in=1, report rejected a -> state awaiting_outcome
        unkeyed: attempt retry_before_effect filed, webhook rejected a, file accepted in=1 -> state awaiting_outcome
        unkeyed: attempt ambiguous filed, wait 6m, lookup ruled_out, attempt pending filed, wait 5m, lookup rejected b, file accepted in=1 -> effect unknown
        [Member.wasFoundDeclined] unkeyed: attempt ambiguous filed, wait 6m, lookup ruled_out, failover, review, wait 1h, lookup rejected b, file accepted in=1 -> effect unknown
        unkeyed: attempt retry_before_effect filed, failover, review, lost pending, resolve rejected, file accepted in=1 -> effect unknown
        unkeyed: send filed, end expired, resolve ruled_out, send filed, late ambiguous, end ambiguous, resolve rejected, file accepted in=1 -> effect unknown
        unkeyed: attempt ambiguous filed, wait 6m, lookup rejected a, file accepted in=1 -> written false, effect no
        unkeyed: attempt ambiguous filed, wait 6m, lookup not_found, lookup rejected a, file accepted in=1 -> written false, effect no
        [LateNames.declineOfEarlierVersion] unkeyed: send, end expired, sender gone, lookup ruled_out, wait 10m, lookup ruled_out, webhook rejected a, late pending -> state awaiting_outcome, due 5m
        unkeyed: send filed, end expired, resolve ruled_out, cancel, late pending, webhook rejected a -> effect unknown
        """);
  }

  @Test
  void lostAttemptThatWasAccepted_isEndedByNoLookupWithoutAPayment() {
    Scenario.verify(
        """
        [Lookup.vouches] unkeyed: failover, review, lost pending for=720h, wait 1h, lookup ruled_out -> state not_found, effect unknown
        unkeyed: lost pending code=pending_after_repeat, wait 1h, lookup ruled_out -> effect unknown
        [Lookup.rejectsOpenRequests] unkeyed: lost pending for=720h, wait 1h, lookup rejected a -> effect unknown
        unkeyed: lost pending, webhook rejected a, wait 1h, lookup ruled_out -> effect unknown
        unkeyed: failover, review, lost pending, wait 1h, lookup ruled_out, lookup applied a -> state succeeded, conflicts none
        [Preconditions.findingRefusal] unkeyed: failover, review, lost pending, resolve ruled_out -> refused outcome_pending
        unkeyed: failover, review, lost pending, wait 1h, lookup rejected a, resolve rejected bulk plain -> refused outcome_pending
        unkeyed: failover, review, lost pending, resolve applied a -> state succeeded, conflicts none
        unkeyed: attempt ambiguous code=pending, wait 1h, lookup ruled_out -> state ready, effect no
        unkeyed: failover, review, lost pending, resolve rejected, retry, attempt ambiguous, wait 1h, lookup ruled_out -> state ready, effect no
        unkeyed: failover, review, lost ambiguous, wait 1h, lookup ruled_out -> state ready, effect no
        unkeyed: failover, review, lost pending, release -> refused evidence_required
        """);
  }

  @Test
  void acceptedRequest_isNeitherRepeatedNorRuledOut() {
    Scenario.verify(
        """
        [Ledger.awaitsOutcome] keyed: attempt pending, wait 1h, retry -> refused outcome_pending
        idempotent: attempt pending, wait 1h, review -> state awaiting_outcome
        keyed: send, end expired, wait 1m, claim, late pending -> sends false
        unkeyed: attempt pending, wait 1h, resolve ruled_out -> refused outcome_pending
        [Lookup.vouches] unkeyed: attempt pending, wait 1h, lookup ruled_out -> state awaiting_outcome, effect unknown, facts accepted not_found
        [Transition.trackSenders] unkeyed: attempt pending, wait 9m, lookup rejected -> effect unknown
        unkeyed: attempt pending, wait 10m, lookup rejected -> state failed, effect no
        unkeyed: attempt pending, cancel -> state awaiting_outcome, effect unknown
        manual: attempt pending, failover, review, release -> refused outcome_pending
        manual: attempt pending, resolve rejected -> state failed, effect no
        idempotent: send, webhook rejected a, end pending code=pending_after_repeat -> state awaiting_outcome, effect unknown
        keyed: attempt pending code=pending_after_repeat, webhook rejected a, webhook applied b -> state succeeded, conflicts none
        keyed: attempt pending code=pending_after_repeat, webhook rejected a, resolve rejected -> state failed, effect no
        keyed: attempt retry_before_effect, attempt pending, resolve rejected a -> state awaiting_outcome
        keyed: attempt retry_before_effect, attempt pending, resolve rejected a, resolve rejected -> state failed, effect no
        manual: attempt pending, resolve applied, correct ruled_out -> effect no
        """);
  }

  @Test
  void decline_mayBeThatOfACopy_untilTheTimeout() {
    Scenario.verify(
        """
        manual: attempt pending, webhook rejected a -> state awaiting_outcome, effect unknown
        manual: attempt pending, webhook reversed a -> effect unknown
        manual: attempt pending, report accepted a, report rejected a -> effect unknown
        unkeyed: attempt pending, wait 4m, lookup rejected a -> effect unknown
        [Lookup.declineAfterAcceptance] unkeyed: attempt pending, webhook rejected a, wait 5m, lookup not_found unbounded -> state failed, effect no, code rejected_a
        unkeyed: attempt retry_before_effect, wait 1m, attempt pending, wait 5m, lookup rejected a -> state failed, effect no
        unkeyed: attempt pending, report rejected a and accepted b, wait 5m, lookup rejected a -> effect unknown
        unkeyed: attempt pending, status rejected a final, retry, attempt pending, wait 1h, lookup rejected a -> effect unknown
        unkeyed: attempt pending, failover, review, wait 1h, lookup rejected a unbounded -> effect unknown
        unkeyed: attempt pending, wait 4m, failover, review, wait 2m, lookup rejected a -> effect unknown
        unkeyed: attempt pending, failover, review, wait 6m, lookup rejected a -> state failed, effect no
        [LateNames.isDoubt] manual: attempt pending, report rejected a and applied a, resolve rejected a -> effect unknown
        """);
  }

  @Test
  void finalDecline_endsOnlyTheRequestThatItMustBeAbout() {
    Scenario.verify(
        """
        manual: attempt ambiguous, status rejected a -> effect unknown
        manual: attempt ambiguous, status rejected a final -> state failed, effect no, code rejected_a
        manual: attempt expired, status rejected a final -> state failed, effect no
        manual: attempt ambiguous, status rejected a final, status rejected a final -> written false
        manual: attempt ambiguous, report applied a, status reversed a final -> effect no, conflicts none
        manual: attempt ambiguous, report accepted b, status rejected a final -> effect unknown
        manual: attempt ambiguous, webhook applied a, status rejected a final -> effect unknown
        manual: attempt ambiguous, webhook applied b, status rejected a final -> effect yes
        manual: attempt ambiguous, failover, review, status rejected a final -> effect unknown
        [Transition.trackSenders] unkeyed: attempt pending, failover, review, wait 1m, status rejected a final, wait 5m, lookup rejected a -> state failed, effect no
        unkeyed: attempt pending, failover, review, wait 1m, status rejected a final, wait 4m, lookup rejected a -> effect unknown
        manual: attempt pending code=pending_after_repeat, status rejected a final -> effect unknown
        manual: attempt pending, lost ambiguous, status rejected a final -> effect unknown
        [StatusRule.attemptEndedBy] manual: webhook rejected a, attempt pending, status rejected a final -> effect unknown
        manual: attempt pending filed, status rejected a final in=2 -> effect unknown
        manual: attempt rejected, retry, attempt ambiguous, status rejected a final -> effect unknown
        manual: attempt rejected filed, retry, attempt ambiguous filed, status rejected a final in=2 -> state failed, effect no
        [StatusRule.isAboutEarlierFile] unkeyed: attempt rejected filed, retry, attempt pending filed, status rejected a final in=1, wait 1h, lookup not_found -> effect unknown
        [StatusRule.onlyCall] manual: attempt retry_before_effect, wait 1m, attempt pending, status rejected a final -> effect unknown
        manual: attempt requeued code=DUR176, attempt pending, status rejected a final -> state failed, effect no
        manual: attempt requeued code=canceled_by_worker, attempt pending, status rejected a final -> state failed, effect no
        manual: attempt postponed code=account_changed_since_claim, wait 1m, attempt pending, status rejected a final -> effect no
        manual: attempt retry_before_effect code=canceled, wait 1m, attempt pending, status rejected a final -> effect unknown
        manual: attempt retry_before_effect code=account_changed, wait 1m, attempt pending, status rejected a final -> effect unknown
        manual: attempt send_expired code=send_time_limit_passed, wait 1m, attempt pending, status rejected a final -> effect no
        manual: claim, end retry_before_effect, wait 1m, attempt pending, status rejected a final -> effect no
        """);
  }

  @Test
  void file_isSettledWithoutItsResponse() {
    Scenario.verify(
        """
        manual: attempt ambiguous filed, webhook applied a, webhook reversed a -> effect no
        [LateNames.paymentOf] manual: attempt ambiguous filed, webhook applied a, webhook applied b, webhook reversed a -> effect yes
        manual: attempt ambiguous filed, file accepted in=1 -> state awaiting_outcome, due 5m
        manual: send filed, end expired, file accepted in=1, late succeeded a -> state succeeded
        [LateNames.meaningOf] unkeyed: attempt ambiguous filed, resolve ruled_out, file accepted in=1 -> state awaiting_outcome
        unkeyed: attempt ambiguous filed, resolve ruled_out, claim, file accepted in=1 -> sends false
        unkeyed: attempt retry_before_effect filed, file accepted in=1 -> state awaiting_outcome
        manual: attempt ambiguous filed, resolve rejected, file accepted in=1 -> written false
        """);
  }

  @Test
  void secondId_isAnotherOperation() {
    Scenario.verify(
        """
        manual: attempt pending, webhook applied a, webhook applied b -> effect yes, conflicts duplicate_effect
        manual: attempt pending, webhook applied a, webhook rejected b -> effect yes, conflicts none
        manual: attempt pending, webhook applied a, webhook reversed b -> effect yes, conflicts rejected_effect
        manual: attempt pending, report rejected a and accepted b -> state awaiting_outcome, reference b, rejected false
        manual: attempt pending, webhook rejected a, webhook applied b -> state succeeded, conflicts none
        manual: attempt pending, status rejected a final, webhook applied b -> state failed, effect yes, conflicts unexpected_effect
        """);
  }

  @Test
  void retry_takesOnlyAnIdThatMustBeItsOwn() {
    Scenario.verify(
        """
        manual: attempt pending, status rejected a final, retry, attempt pending, webhook rejected b -> state awaiting_outcome, effect unknown
        manual: attempt pending, status rejected a final, retry, attempt pending, report accepted b, report rejected b -> effect unknown
        manual: attempt pending, status rejected a final, retry, attempt pending filed, status rejected b final in=2 -> state failed, effect no
        unkeyed: attempt rejected a, retry, attempt pending, lookup rejected b -> effect unknown
        unkeyed: attempt rejected a, retry, attempt pending, webhook rejected b, wait 10m, lookup rejected -> state failed, effect no
        manual: attempt pending, status rejected a final, retry, attempt pending, webhook applied b, webhook reversed b -> effect no, conflicts none
        [LateNames.appearedWith] manual: attempt pending, report rejected b, status rejected a final, retry, attempt pending, report rejected b -> state awaiting_outcome, reference none
        manual: attempt pending, status rejected a final, retry, attempt pending, webhook reversed a -> state awaiting_outcome, effect unknown
        manual: attempt rejected a, retry, attempt pending, webhook rejected a -> state awaiting_outcome
        manual: attempt rejected a, retry, attempt pending, webhook rejected b -> state awaiting_outcome, effect unknown
        manual: attempt rejected, retry, attempt pending, webhook rejected a -> state awaiting_outcome, effect unknown
        manual: attempt rejected, retry, attempt pending, webhook applied a, webhook reversed a -> effect no
        manual: attempt ambiguous, resolve rejected, retry, attempt pending, webhook applied a, webhook reversed a -> effect no
        manual: attempt ambiguous, resolve rejected, retry, attempt pending, webhook applied a -> effect yes, conflicts none
        manual: attempt pending, lost ambiguous, webhook rejected a -> state awaiting_outcome, reference none
        manual: attempt pending, resolve rejected, retry, attempt pending, webhook rejected a -> permits no_effect unknown, state awaiting_outcome
        manual: attempt pending, status rejected a final, retry, attempt pending, webhook applied b -> permits no_effect applied, conflicts none
        keyed: attempt pending, resolve rejected, retry, attempt pending a -> permits no_effect unknown
        manual: attempt pending, lost pending a -> reference a, conflicts none, permits unknown
        manual: attempt pending, lost pending a, webhook rejected a -> effect unknown
        manual: failover, review, release, attempt pending, webhook rejected a -> effect unknown
        manual: attempt pending, failover, review, webhook rejected a -> effect unknown
        manual: attempt pending, failover, review, webhook rejected a, release -> refused outcome_pending
        """);
  }
}
