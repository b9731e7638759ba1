package dev.handofffence.internal.lifecycle;

import org.junit.jupiter.api.Test;

/**
 * Checks the state rule, and when a job may send again (protocol section 5). {@link Scenario}
 * explains the rows.
 */
class StateRuleTest {
  @Test
  void repeat_mustFitIntoBothIdempotencyWindows() {
    Scenario.verify(
        """
        keyed: attempt unknown -> state ready, window 23h
        keyed: attempt unknown, wait 22h59m59s, claim -> sends true
        keyed: attempt unknown, wait 23h, review -> state reconciliation_required
        keyed: attempt unknown, wait 1h59m, claim window=3h -> sends true
        keyed: attempt unknown, wait 2h, claim window=3h -> sends false
        keyed: attempt unknown window=3h, wait 1h, claim -> sends true
        keyed: attempt unknown window=3h -> window 2h
        keyed: attempt unknown window=3h, wait 1h, attempt unknown -> window 1h
        keyed: attempt unknown, wait 22h59m59s, attempt unknown -> state reconciliation_required
        keyed: attempt unknown, claim window=3h, review -> window 1h59m59s
        unkeyed: attempt retry -> window none
        """);
  }

  @Test
  void repeat_needsTheSameSafetyAndDestination() {
    Scenario.verify(
        """
        unkeyed: attempt unknown -> state reconciliation_required
        manual: attempt unknown -> state manual_resolution, lookup none
        idempotent: attempt unknown, claim -> sends true
        idempotent: attempt unknown, claim elsewhere -> sends false
        idempotent: attempt unknown, claim as=keyed -> sends false
        keyed: attempt unknown, claim as=idempotent -> sends false
        keyed: attempt unknown, claim elsewhere, end claim_released -> state reconciliation_required
        keyed: attempt retry, claim elsewhere as=manual -> sends true
        keyed: route elsewhere, attempt retry, failover, review -> state ready
        keyed: attempt unknown, claim as=manual, end claim_released -> state manual_resolution
        """);
  }

  @Test
  void factThatArrivesDuringAnAttempt_stopsItsHandoff() {
    Scenario.verify(
        """
        keyed: attempt expired, claim, late succeeded -> sends false, fast-path false
        keyed: attempt expired, claim, late pending a -> sends false
        keyed: attempt expired, resolve absent, claim, webhook reversed a -> sends false
        unkeyed: attempt expired, resolve absent, claim, late unknown -> sends false
        unkeyed: claim, unmatched applied a -> sends false
        unkeyed: claim, failover, review -> sends true
        keyed: attempt unknown, claim, webhook rejected a -> sends true
        unkeyed: claim, lost rejected -> sends false
        unkeyed: failover, review, intact, review, claim -> sends true
        unkeyed: failover, review, resolve absent -> fast-path false
        unkeyed: attempt retry -> fast-path true
        unkeyed: failover, review, resolve absent, attempt retry -> fast-path false
        """);
  }

  @Test
  void ambiguousJob_neverStops() {
    Scenario.verify(
        """
        unkeyed: attempt unknown, cancel -> state reconciliation_required
        keyed: attempt unknown, cancel -> state ambiguous_outcome
        keyed attempts=1: attempt unknown -> state ambiguous_outcome
        keyed deadline=1h: attempt unknown, wait 1h, review -> state ambiguous_outcome
        keyed: attempt unknown, disable -> state scope_disabled
        keyed: attempt pending a, cancel -> state awaiting_outcome
        unkeyed: failover, cancel -> state reconciliation_required
        unkeyed: webhook applied b, found accepted a -> state manual_resolution
        unkeyed: attempt unknown, disable, webhook rejected a -> state scope_disabled
        unkeyed: attempt unknown, disable, cancel -> state reconciliation_required
        """);
  }

  @Test
  void jobWithoutAnEffect_stopsOrContinues() {
    Scenario.verify(
        """
        unkeyed: cancel -> state canceled
        unkeyed: claim, cancel -> state leased
        unkeyed: claim, cancel, end retry -> state canceled
        unkeyed: send, cancel, end succeeded -> state succeeded
        unkeyed: attempt unknown, cancel, resolve absent -> state canceled
        unkeyed: claim, disable -> state canceled, code scope_disabled
        unkeyed: send, disable -> state scope_disabled
        unkeyed: attempt unknown, disable, resolve absent -> state canceled
        unkeyed deadline=1h: wait 1h, review -> state failed, code deadline_passed
        unkeyed deadline=9s: claim, wait 9s, review -> state leased
        unkeyed deadline=9s: send, wait 9s, end succeeded -> state succeeded
        unkeyed deadline=9s: claim, wait 9s, end retry -> state failed, code deadline_passed
        unkeyed deadline=9s attempts=1: claim, wait 9s, end retry -> code deadline_passed
        unkeyed deadline=9s: send, wait 9s, end send_expired -> code deadline_passed
        unkeyed deadline=9s: claim, wait 9s, end claim_released -> code deadline_passed
        unkeyed deadline=9s: claim, wait 30s, review -> state failed, code deadline_passed
        unkeyed deadline=9s: claim, wait 8s, end retry -> state failed, code retry
        unkeyed deadline=9s: claim, wait 9s, end no_effect -> state failed, code no_effect
        unkeyed deadline=9s: send, wait 9s, end rejected -> state failed, code rejected
        unkeyed deadline=9s: claim, cancel, wait 9s, end retry -> state canceled, code retry
        unkeyed: attempt no_effect -> state failed
        manual: attempt unknown, resolve absent -> state manual_resolution, effect no
        manual: attempt unknown, resolve absent, retry -> state ready
        keyed: attempt reconcile, review -> state reconciliation_required
        unkeyed delay=2h: attempt snoozed, failover, review, resolve absent -> due 5m
        unkeyed: webhook rejected a -> state ready
        unkeyed: claim, webhook reversed a, end retry -> state failed
        unkeyed: send, lost rejected, end unknown -> rejected false
        unkeyed: send, webhook applied a, disable -> state leased
        manual: failover, resolve absent -> state manual_resolution
        manual: attempt expired, late retry -> state ready
        keyed: attempt expired, attempt retry, late rejected a -> rejected true
        keyed: attempt pending a, webhook rejected a, retry, attempt retry, found rejected a -> state ready
        unkeyed: cancel -> code cancel
        unkeyed attempts=1: attempt unknown, resolve absent -> code no_effect
        unkeyed: claim, wait 1m, review -> state ready
        manual: failover, release, attempt retry, failover, review, lossless, review -> state ready
        unkeyed: attempt rejected a, retry, attempt expired, late retry of=2 -> state ready
        """);
  }

  @Test
  void retryPolicy_boundsTheAttempts() {
    Scenario.verify(
        """
        unkeyed: attempt retry, attempt retry, attempt retry -> due 4s, attempts 3
        unkeyed attempts=1: attempt retry -> state failed
        unkeyed attempts=1: attempt snoozed -> state ready, due 5m, attempts 0
        unkeyed attempts=1: claim, end expired -> state ready, due 1s
        unkeyed attempts=1: attempt unknown, resolve absent -> state failed
        unkeyed attempts=1: attempt retry, retry -> state ready, attempts 0
        unkeyed budget=3s: attempt retry, attempt retry -> state failed
        unkeyed budget=1m: attempt retry, wait 1h, attempt retry -> state ready, budget 59s
        unkeyed budget=1m: attempt retry, lost unknown -> budget 59s
        unkeyed budget=1m: attempt unknown -> budget 1m
        unkeyed attempts=1 99-lost-leases: claim, end expired -> state ready
        unkeyed attempts=1 99-lost-leases: claim, end expired, claim, end expired -> state failed
        """);
  }

  @Test
  void firstLookup_waitsForARequestInFlight() {
    Scenario.verify(
        """
        unkeyed: attempt unknown -> lookup 30s
        unkeyed: failover, wait 10s, review -> lookup 20s
        unkeyed: attempt expired, wait 1h, late unknown -> lookup 30s
        unkeyed: attempt pending a -> due 5m, lookup 5m
        unkeyed: found accepted a -> lookup 5m
        unkeyed: attempt pending a, wait 1m, found accepted a -> due 4m
        unkeyed: attempt pending a, wait 1m, lost pending a -> due 4m
        unkeyed: attempt pending a, failover, webhook rejected a -> lookup 30s
        unkeyed: attempt unknown, wait 1h, failover, review -> lookup 30s
        unkeyed: claim, failover, wait 1m, end expired -> lookup 30s
        unkeyed: failover, wait 1h, failover, review -> lookup 30s
        unkeyed: attempt unknown, resolve absent -> lookup none
        manual: attempt pending a -> lookup none
        """);
  }

  @Test
  void callback_followsEachChangeOfTheEffect_butSaysYesOnce() {
    Scenario.verify(
        """
        unkeyed: attempt succeeded a, callback, webhook applied a -> event false, status duplicate
        unkeyed: attempt succeeded a, callback, webhook rejected a, callback, resolve applied -> effect yes, callbacks yes unknown, event false
        unkeyed: attempt succeeded a, callback, webhook rejected a, resolve applied -> event false, conflicts none
        unkeyed: attempt succeeded a, webhook rejected a, callback, resolve applied, callback -> callbacks unknown yes
        unkeyed: attempt succeeded a, callback, correct absent, callback, correct applied -> event false, conflicts callback_skipped
        unkeyed: attempt rejected a, callback, correct applied, callback -> callbacks no yes
        unkeyed: attempt rejected a, callback, failover, review -> effect unknown, event true
        unkeyed no-callback: attempt succeeded a -> event false
        unkeyed: attempt succeeded a, callback, webhook rejected a, callback, resolve applied -> conflicts none
        unkeyed: attempt succeeded a, callback, correct absent, correct applied -> event false, conflicts none
        unkeyed: attempt unknown -> event false
        """);
  }

  @Test
  void startTime_survivesEverythingButARetryOfAReadyJob() {
    Scenario.verify(
        """
        unkeyed delay=1h: cancel, retry -> due 1h
        unkeyed delay=1h: lost unknown, resolve absent -> due 1h
        keyed: attempt retry, attempt unknown, webhook rejected b -> due 2s
        unkeyed: wait 1h, attempt claim_released -> due -1h
        unkeyed: wait 1h, retry -> due -1h
        unkeyed: wait 1h, reschedule 0s -> due -1h
        unkeyed: reschedule 2h -> due 2h
        unkeyed: attempt postponed -> due 5s
        unkeyed: attempt unavailable, attempt unavailable -> due 2s
        unkeyed: attempt retry, attempt retry, lost unknown, resolve absent -> due 2s
        """);
  }

  @Test
  void webhook_isToldWhatItHasChanged() {
    Scenario.verify(
        """
        unkeyed: attempt pending a, webhook applied a -> status completed
        unkeyed: attempt succeeded, webhook applied a -> status duplicate
        unkeyed: attempt succeeded a, webhook reversed a -> status recorded
        unkeyed: attempt succeeded a, webhook rejected b -> status recorded
        unkeyed: attempt unknown, webhook rejected a -> status recorded
        unkeyed: attempt succeeded a, webhook rejected a -> status conflict
        """);
  }
}
