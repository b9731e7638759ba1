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
        manual: attempt pending, webhook rejected a -> state failed, effect no, reference a, code rejected_a, permits no_effect
        manual: attempt pending, report applied a, report reversed a -> state succeeded, effect no, code reversed_a, conflicts none
        manual: attempt pending, webhook reversed a, webhook applied a -> state failed, effect no, conflicts none
        manual: attempt pending, report accepted a, report rejected a -> state failed, effect no
        [Waits.newTimeout] manual: attempt pending, wait 1m, report accepted a -> state awaiting_outcome, reference a, due 4m
        unkeyed: attempt pending, lookup applied a -> state succeeded, reference a, conflicts none
        unkeyed: attempt pending, lookup rejected a -> state failed, effect no
        unkeyed: attempt pending, lookup accepted a, lookup rejected -> state failed, reference a
        manual: send, webhook applied a, end pending -> state succeeded, conflicts none
        manual: send, webhook rejected a, end pending -> state failed, effect no
        manual: send, report accepted a, end pending -> state awaiting_outcome, reference a, due 5m
        manual: send, end expired, late pending -> state awaiting_outcome, due 5m
        manual: send, end expired, webhook rejected a, late pending -> state failed, effect no
        [Cause.Ended.isRepeat] manual: send, end expired, late pending, webhook rejected a, late pending -> written false, effect no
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
  void conclusiveReport_endsOnlyTheRequestsThatItCanAnswer() {
    Scenario.verify(
        """
        manual: attempt ambiguous, report rejected a -> effect unknown
        [Cause.Settled.rejectsOpenRequests] manual: attempt ambiguous, report rejected a conclusive -> state failed, effect no, code rejected_a
        manual: attempt ambiguous, report rejected a conclusive, report rejected a conclusive -> written false
        manual: attempt ambiguous, report applied a, report reversed a conclusive -> effect no, conflicts none
        manual: attempt ambiguous, report empty conclusive -> effect unknown
        manual: attempt ambiguous, report accepted b, report rejected a conclusive, webhook rejected b -> effect unknown
        manual: attempt ambiguous, webhook applied a, report rejected a conclusive -> effect unknown
        manual: attempt ambiguous, webhook applied b, report rejected a conclusive -> effect yes
        manual: attempt ambiguous, report rejected a, report accepted a conclusive, report rejected a -> effect unknown
        manual: attempt ambiguous, report applied a, report reversed a, report applied a conclusive -> effect unknown
        manual: attempt expired, report rejected a conclusive -> effect unknown
        keyed: attempt ambiguous, report rejected a conclusive -> state ready, effect unknown
        manual: attempt ambiguous, failover, review, report rejected a conclusive -> effect unknown
        manual: attempt rejected, retry, attempt ambiguous, report rejected a conclusive -> effect unknown
        [Cause.Settled.followsOpenRequests] manual: attempt ambiguous, report rejected a and rejected b conclusive, retry, attempt ambiguous, report rejected a conclusive -> effect unknown
        manual: attempt rejected a, retry, attempt ambiguous, report rejected b conclusive -> state failed, effect no
        """);
  }

  @Test
  void secondId_isAnotherOperation() {
    Scenario.verify(
        """
        manual: attempt pending, webhook applied a, webhook applied b -> effect yes, conflicts duplicate_effect
        manual: attempt pending, webhook applied a, webhook rejected b -> effect yes, conflicts none
        manual: attempt pending, webhook applied a, webhook reversed b -> effect yes, conflicts rejected_effect
        [LateNames.nameOf] manual: attempt pending, report rejected a and accepted b -> state awaiting_outcome, reference b, rejected false
        manual: attempt pending, webhook rejected a, webhook applied b -> state failed, effect yes, conflicts unexpected_effect
        """);
  }

  @Test
  void retry_takesOnlyAnIdThatMustBeItsOwn() {
    Scenario.verify(
        """
        manual: attempt pending, webhook rejected a, retry, attempt pending, webhook rejected b -> state awaiting_outcome, effect unknown
        manual: attempt pending, webhook rejected a, retry, attempt pending, report accepted b, report rejected b -> effect unknown
        manual: attempt pending, webhook rejected a, retry, attempt pending, report rejected b conclusive -> state failed, effect no
        unkeyed: attempt rejected a, retry, attempt pending, lookup rejected b -> effect unknown
        unkeyed: attempt rejected a, retry, attempt pending, webhook rejected b, wait 10m, lookup rejected -> state failed, effect no
        manual: attempt pending, webhook rejected a, retry, attempt pending, webhook applied b, webhook reversed b -> effect no, conflicts none
        [LateNames.appearedWith] manual: attempt pending, report rejected a and rejected b, retry, attempt pending, report rejected b -> state awaiting_outcome, reference none
        manual: attempt pending, webhook rejected a, retry, attempt pending, webhook reversed a -> state awaiting_outcome, effect unknown
        manual: attempt rejected a, retry, attempt pending, webhook rejected a -> state awaiting_outcome
        manual: attempt rejected a, retry, attempt pending, webhook rejected b -> state awaiting_outcome, effect unknown
        [LateNames.nameOf] manual: attempt rejected, retry, attempt pending, webhook rejected a -> state awaiting_outcome, effect unknown
        manual: attempt rejected, retry, attempt pending, webhook applied a, webhook reversed a -> effect no
        [LateNames.isEarlierCall] manual: attempt retry_before_effect, wait 1m, attempt pending, webhook rejected a -> effect unknown
        [LateNames.isEarlierCall] manual: attempt requeued code=DUR176, attempt pending, webhook rejected a -> state failed, effect no
        manual: attempt requeued code=canceled_by_worker, attempt pending, webhook rejected a -> state failed, effect no
        manual: attempt postponed code=account_changed_since_claim, wait 1m, attempt pending, webhook rejected a -> effect no
        manual: attempt retry_before_effect code=canceled, wait 1m, attempt pending, webhook rejected a -> effect unknown
        manual: attempt retry_before_effect code=account_changed, wait 1m, attempt pending, webhook rejected a -> effect unknown
        manual: attempt send_expired code=send_time_limit_passed, wait 1m, attempt pending, webhook rejected a -> effect no
        manual: claim, end retry_before_effect, wait 1m, attempt pending, webhook rejected a -> effect no
        manual: attempt ambiguous, resolve rejected, retry, attempt pending, webhook applied a, webhook reversed a -> effect unknown
        manual: attempt ambiguous, resolve rejected, retry, attempt pending, webhook applied a -> effect yes, conflicts none
        manual: attempt pending, lost ambiguous, webhook rejected a -> state awaiting_outcome, reference none
        manual: attempt pending, resolve rejected, retry, attempt pending, webhook rejected a -> permits no_effect unknown, state awaiting_outcome
        manual: attempt pending, webhook rejected a, retry, attempt pending, webhook applied b -> permits no_effect applied, conflicts none
        keyed: attempt pending, resolve rejected, retry, attempt pending a -> permits no_effect unknown
        manual: attempt pending, lost pending a -> reference a, conflicts none, permits unknown
        manual: attempt pending, lost pending a, webhook rejected a -> effect unknown
        manual: failover, review, release, attempt pending, webhook rejected a -> effect unknown
        manual: attempt pending, failover, review, webhook rejected a -> effect unknown
        manual: attempt pending, failover, review, webhook rejected a, release -> state failed, effect no
        """);
  }
}
