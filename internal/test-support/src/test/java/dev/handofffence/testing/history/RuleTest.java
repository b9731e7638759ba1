package dev.handofffence.testing.history;

import static dev.handofffence.testing.history.HistoryBuilder.ALICE;
import static dev.handofffence.testing.history.HistoryBuilder.BOB;
import static dev.handofffence.testing.history.HistoryBuilder.WORK;
import static dev.handofffence.testing.history.HistoryBuilder.admittedPermit;
import static dev.handofffence.testing.history.HistoryBuilder.ambiguous;
import static dev.handofffence.testing.history.HistoryBuilder.at;
import static dev.handofffence.testing.history.HistoryBuilder.attempt;
import static dev.handofffence.testing.history.HistoryBuilder.effect;
import static dev.handofffence.testing.history.HistoryBuilder.enqueued;
import static dev.handofffence.testing.history.HistoryBuilder.finished;
import static dev.handofffence.testing.history.HistoryBuilder.leased;
import static dev.handofffence.testing.history.HistoryBuilder.permit;
import static dev.handofffence.testing.history.HistoryBuilder.ready;
import static dev.handofffence.testing.history.HistoryBuilder.succeeded;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.testing.history.Fact.Canceled;
import dev.handofffence.testing.history.Fact.Completion;
import dev.handofffence.testing.history.Fact.Dispatch;
import dev.handofffence.testing.history.Fact.Effect;
import dev.handofffence.testing.history.Fact.EmptyLookup.Answer;
import dev.handofffence.testing.history.Fact.Enqueued;
import dev.handofffence.testing.history.Fact.EpochActivated;
import dev.handofffence.testing.history.Fact.Event;
import dev.handofffence.testing.history.Fact.Handoff;
import dev.handofffence.testing.history.Fact.Invocation;
import dev.handofffence.testing.history.Fact.Lease;
import dev.handofffence.testing.history.Fact.Permit;
import dev.handofffence.testing.history.Fact.Quiescent;
import dev.handofffence.testing.history.Fact.Reconciliation;
import dev.handofffence.testing.history.Fact.Restored;
import dev.handofffence.testing.history.Fact.ScopeDisabled;
import dev.handofffence.testing.history.Fact.Work;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests each {@link Rule} of the history checker with a violating history and a nearly identical
 * valid one. Many pairs differ by one millisecond at the rule's boundary. {@link HistoryBuilder}
 * defines the default times and the contract that determine these boundaries.
 *
 * <p>{@code ALICE} and {@code BOB} are workers. Times are milliseconds after the enqueue. The
 * arguments of {@code permit} are the lease generation, the attempt number, the state, and the
 * times at which the permit was granted and settled. A {@code Quiescent} entry marks the time by
 * which every job should have finished and its completion callback should have run.
 */
class RuleTest {

  private static final UUID OTHER_ID = UUID.fromString("00000000-0000-0000-0000-00000000000f");

  private static final Map<Rule, HistoryBuilder> VIOLATING = new EnumMap<>(Rule.class);
  private static final Map<Rule, HistoryBuilder> VALID = new EnumMap<>(Rule.class);

  /** Registers the two histories with which a rule is tested. */
  private static void rule(Rule rule, HistoryBuilder violating, HistoryBuilder valid) {
    VIOLATING.put(rule, violating);
    VALID.put(rule, valid);
  }

  static {
    rule(
        Rule.DISPATCH_ROW_HAS_A_JOB,
        ready("idempotent").without(Work.class).without(Enqueued.class),
        ready("idempotent").without(Enqueued.class));
    rule(
        Rule.PROVIDER_KEY_NEVER_CHANGES,
        succeeded("idempotent")
            .and(new Effect(at(40), ALICE, 1, WORK, true, at(20)))
            .and(new Effect(at(50), ALICE, 1, OTHER_ID, true, at(20))),
        succeeded("idempotent").and(new Effect(at(50), ALICE, 1, WORK, true, at(20))));
    rule(
        Rule.FINISHED_JOB_HAS_NO_DISPATCH_ROW,
        finished("failed").and(leased(500)),
        finished("failed"));
    rule(
        Rule.UNKNOWN_PERMIT_IS_AMBIGUOUS,
        ready("idempotent").and(permit(1, 1, "unknown", 10, 60)),
        ready("idempotent").and(permit(1, 1, "no_effect", 10, 60)));
    rule(
        Rule.AMBIGUOUS_JOB_NEVER_FAILS,
        finished("failed").and(permit(2, 2, "unknown", 160, 200)),
        finished("failed").and(permit(2, 2, "no_effect", 160, 200)));
    rule(Rule.SUCCESS_HAS_ONE_APPLIED_PERMIT, enqueued("idempotent"), succeeded("idempotent"));
    rule(
        Rule.EVERY_JOB_FINISHES,
        ambiguous("manual_resolution").and(new Quiescent(at(900))),
        succeeded("manual_resolution")
            .and(new Completion(at(70), "succeeded", "yes"), new Quiescent(at(900))));
    rule(
        Rule.OLD_EPOCH_NEVER_COMMITS,
        succeeded("idempotent").and(new EpochActivated(at(30), 2)),
        succeeded("idempotent").and(new EpochActivated(at(31), 2)));
    rule(
        Rule.HANDOFF_HOLDS_ITS_CLAIM,
        ambiguous("idempotent").and(new Handoff(at(61), ALICE, 1)),
        ambiguous("idempotent")
            .and(new Handoff(at(60), ALICE, 1), new Fact.HandoffRecord(at(50), 1)));
    rule(
        Rule.ACKNOWLEDGED_WRITE_IS_DURABLE,
        finished("failed").and(new Canceled(at(60))),
        finished("canceled").and(new Canceled(at(60))));
    rule(
        Rule.KEY_IDENTIFIES_ONE_JOB,
        succeeded("idempotent")
            .and(new Enqueued(at(2), OTHER_ID, "tenant/command", Duration.ZERO, null)),
        succeeded("idempotent")
            .and(new Enqueued(at(2), WORK, "tenant/command", Duration.ZERO, null)));
    rule(
        Rule.DISABLED_SCOPE_IS_INACTIVE,
        succeeded("idempotent").and(new ScopeDisabled(at(29))),
        succeeded("idempotent").and(new ScopeDisabled(at(30))));
    rule(
        Rule.CLAIMED_ONLY_WHEN_DUE, succeeded("idempotent").and(deadline(10)), ready("idempotent"));
    rule(
        Rule.JOBS_START_IN_COMMIT_ORDER,
        succeeded("idempotent").and(new Fact.Predecessor(at(11), OTHER_ID)),
        succeeded("idempotent").and(new Fact.Predecessor(at(10), OTHER_ID)));
    rule(
        Rule.CLAIMS_DO_NOT_OVERLAP,
        ambiguous("idempotent").and(permit(2, 1, "unknown", 59, 300)),
        ambiguous("idempotent").and(permit(2, 1, "unknown", 60, 300)));
    rule(
        Rule.CLAIM_AND_PERMIT_ARE_ATOMIC,
        enqueued("idempotent").and(leased(500), admittedPermit(BOB)),
        enqueued("idempotent").and(leased(500), admittedPermit(ALICE)));
    rule(
        Rule.NO_PERMIT_NO_EFFECT,
        enqueued("idempotent")
            .and(leased(500), admittedPermit(ALICE), new Invocation(at(20), ALICE, 1, false)),
        enqueued("idempotent")
            .and(leased(500), admittedPermit(ALICE), new Invocation(at(20), ALICE, 1, true)));
    rule(
        Rule.ONE_INVOCATION_PER_PERMIT,
        ambiguous("idempotent").and(attempt(1)).and(new Invocation(at(70), ALICE, 1, true)),
        ambiguous("idempotent")
            .and(attempt(1))
            .and(new Invocation(at(70), ALICE, 1, true), permit(2, 1, "unknown", 65, 90)));
    rule(
        Rule.NO_EFFECT_MEANS_NONE,
        ready("idempotent").and(permit(1, 1, "no_effect", 10, 60)).and(attempt(1)),
        ready("idempotent")
            .and(permit(1, 1, "no_effect", 10, 60))
            .and(attempt(1))
            .without(Effect.class));
    rule(
        Rule.LEASE_IS_BOUNDED,
        enqueued("idempotent").and(leased(5_011), admittedPermit(ALICE)),
        enqueued("idempotent").and(deadline(20), leased(5_010), admittedPermit(ALICE)));
    rule(
        Rule.SUCCESS_MATCHES_ITS_CLAIM,
        enqueued("idempotent")
            .and(permit(1, 1, "unknown", 10, 60), permit(2, 2, "applied", 160, 200))
            .and(attempt(1)),
        enqueued("idempotent")
            .and(permit(1, 1, "applied", 10, 60), permit(2, 2, "unknown", 160, 200))
            .and(attempt(1)));
    rule(
        Rule.SUCCESS_IS_NEVER_DISCARDED,
        finished("failed").and(new Fact.Evidence(at(900), "applied", 1, "ch_1")),
        finished("failed")
            .and(
                new Fact.Evidence(at(900), "applied", 1, "ch_1"),
                new Event(at(900), "conflict", 0, null, null)));
    rule(
        Rule.PENDING_JOB_IS_NOT_RESENT,
        succeeded("idempotent").and(new Fact.Pending(at(-1))),
        succeeded("idempotent").and(new Fact.Pending(at(50))));
    rule(
        Rule.COMPLETION_CALLBACK_RUNS_ONCE,
        finished("failed")
            .and(new Completion(at(70), "failed", "no"), new Completion(at(80), "failed", "no")),
        finished("failed").and(new Completion(at(70), "failed", "no")));
    rule(
        Rule.AMBIGUOUS_EFFECT_IS_NOT_REPEATED,
        ambiguous("reconcile_before_retry").and(permit(2, 2, "unknown", 160, 200)),
        ambiguous("provider_keyed").and(permit(2, 2, "unknown", 160, 200)));
    rule(
        Rule.NOT_FOUND_PERMITS_NO_REPEAT,
        sentThrice(Answer.NOT_FOUND),
        sentThrice(Answer.DECISION));
    rule(Rule.RULED_OUT_COUNTS_ONCE, sentThrice(Answer.RULED_OUT), sentThrice(Answer.DECISION));
    rule(
        Rule.REVERSAL_VOIDS_ITS_SUCCESSES,
        reversed(),
        reversed().and(new Fact.CountedSuccess(at(90), "debit", true)));
    rule(
        Rule.REPEAT_FITS_THE_WINDOW,
        ambiguous("provider_keyed").and(permit(2, 2, "unknown", 5_010, 5_100)),
        ambiguous("provider_keyed").and(permit(2, 2, "unknown", 5_009, 5_100)));
    rule(
        Rule.NO_SECOND_EFFECT,
        succeeded("manual_resolution").and(effect(50)),
        succeeded("provider_keyed").and(effect(50)));
    rule(
        Rule.ATTEMPTS_ARE_LIMITED,
        ambiguous("idempotent").and(permit(2, 4, "unknown", 900, 950)),
        ambiguous("idempotent").and(permit(2, 3, "unknown", 900, 950)));
    rule(
        Rule.RETRY_WAITS,
        ambiguous("idempotent").and(permit(2, 2, "unknown", 159, 200)),
        ambiguous("idempotent").and(permit(2, 2, "unknown", 160, 200)));
    rule(
        Rule.SENT_AFTER_THE_COMMIT,
        succeeded("idempotent").without(Handoff.class).and(new Handoff(at(41), ALICE, 1)),
        succeeded("idempotent").without(Handoff.class).and(new Handoff(at(40), ALICE, 1)));
    rule(
        Rule.RECONCILER_WAITS,
        ambiguous("reconcile_before_retry").and(suspended(60), new Reconciliation(at(559))),
        ambiguous("reconcile_before_retry").and(suspended(60), new Reconciliation(at(560))));
  }

  static {
    Event retry = command(5, "retry", "ready");
    rule(
        Rule.START_TIME_IS_KEPT,
        delayed().and(command(3, "cancel", "canceled"), retry),
        delayed().and(retry));
    Fact lost = new Fact.Recovered(at(60), 1, at(10), "unknown");
    rule(
        Rule.RECOVERY_FOLLOWS_THE_HANDOFF_RECORD,
        ambiguous("manual_resolution").and(lost),
        ambiguous("manual_resolution").and(lost).and(attempt(1)));
    rule(
        Rule.HANDOFF_IS_RECORDED,
        succeeded("provider_keyed").without(Fact.HandoffRecord.class),
        succeeded("provider_keyed"));
    rule(
        Rule.REPEATED_ENQUEUE_IS_AMBIGUOUS,
        ready("provider_keyed").and(new Fact.Failover(at(-3_599_999), at(-1))),
        ready("provider_keyed").and(new Fact.Failover(at(-3_600_000), at(-1))));
    Fact pending = new Fact.Evidence(at(15), "accepted", 1, "ch_1");
    rule(
        Rule.EVIDENCE_REFUSES_HANDOFFS,
        succeeded("provider_keyed").and(pending),
        succeeded("provider_keyed").and(new Fact.Evidence(at(25), "accepted", 1, "ch_1")));
    rule(
        Rule.EVIDENCE_KEEPS_AMBIGUITY,
        ready("manual_resolution").and(pending, command(20, "no_data_loss", "ready")),
        ready("manual_resolution").and(pending, command(20, "resolve", "ready")));
    Fact late = new Fact.Evidence(at(90), "accepted", 1, "ch_1");
    Fact conflict = new Event(at(90), "conflict", 0, null, "unexpected_effect");
    rule(
        Rule.CONTRADICTION_IS_A_CONFLICT,
        finished("failed").and(late),
        finished("failed").and(late, new Fact.Rejected(at(60))));
    rule(
        Rule.CONFLICT_HAS_A_CAUSE,
        succeeded("provider_keyed").and(late, conflict),
        finished("failed").and(late, conflict));
    ruleWithFact(Rule.PAUSED_JOB_IS_NOT_CLAIMED, new Fact.Paused(at(9)), new Fact.Paused(at(10)));
    ruleWithFact(
        Rule.CONCURRENCY_IS_LIMITED,
        new Fact.Usage(at(10), "concurrency", false, 3, 2),
        new Fact.Usage(at(10), "concurrency", false, 2, 2));
    ruleWithFact(
        Rule.RATE_IS_LIMITED,
        new Fact.Usage(at(10), "rate", true, 3, 2),
        new Fact.Usage(at(10), "rate", true, 2, 2));
    ruleWithFact(
        Rule.SCHEDULE_FIRES_EACH_RUN_ONCE,
        new Fact.Run(at(0), at(1), 1, at(9), at(9)),
        new Fact.Run(at(0), at(0), 1, at(9), at(9)));
  }

  /** Registers two histories of a succeeded job that differ in one fact. */
  private static void ruleWithFact(Rule rule, Fact violating, Fact valid) {
    rule(rule, succeeded("idempotent").and(violating), succeeded("idempotent").and(valid));
  }

  /** Returns a job that was enqueued with a delay of one day but ran immediately. */
  private static HistoryBuilder delayed() {
    return succeeded("idempotent")
        .without(Enqueued.class)
        .and(new Enqueued(at(1), WORK, "tenant/command", Duration.ofDays(1), null));
  }

  private static Enqueued deadline(int millis) {
    return new Enqueued(at(2), WORK, "tenant/command", Duration.ZERO, at(millis));
  }

  /**
   * Returns the history event of a command that left the job in the given state. The command {@code
   * complete} reports a provider's outcome, and {@code no_data_loss} declares that a failover lost
   * no commits.
   */
  private static Event command(int millis, String name, String resultingState) {
    return new Event(at(millis), name, 1, "ann", resultingState);
  }

  private static boolean violates(Rule rule, HistoryBuilder job) {
    return !rule.violations(job.history()).isEmpty();
  }

  private static Event suspended(int millis) {
    return new Event(at(millis), "suspended", 1, null, null);
  }

  @ParameterizedTest
  @CsvSource({"60, 1, false", "60, 0, true", "9, 1, true"})
  void claimDuringADisabling_isValidOnlyIfThatEndsIt(
      int millis, int generation, boolean isViolation) {
    HistoryBuilder job =
        finished("canceled")
            .and(
                new ScopeDisabled(at(9)),
                new Event(at(millis), "disable_scope", generation, null, null));

    assertThat(violates(Rule.DISABLED_SCOPE_IS_INACTIVE, job)).isEqualTo(isViolation);
  }

  @ParameterizedTest
  @CsvSource({"30, false", "9, true"})
  void claimDuringADisabling_mayEndWithALateOutcome(int millis, boolean isViolation) {
    HistoryBuilder job =
        finished("canceled")
            .and(
                new ScopeDisabled(at(9)),
                new Event(at(millis), "disable_scope", 1, null, null),
                new Event(at(59), "late_outcome", 1, "worker", "canceled"));

    assertThat(violates(Rule.DISABLED_SCOPE_IS_INACTIVE, job)).isEqualTo(isViolation);
  }

  @ParameterizedTest
  @CsvSource({
    "170, stopped_before_start, false",
    "155, stopped_before_start, true",
    "170, canceled, true"
  })
  void lookupOfAStalledResend_needsNoWait(int millis, String code, boolean isViolation) {
    HistoryBuilder job =
        ambiguous("reconcile_before_retry")
            .and(
                suspended(60), command(70, "resolve", "ready"), permit(2, 2, "no_effect", 100, 140))
            .and(suspended(150), new Reconciliation(at(160)))
            .and(new Event(at(millis), "late_outcome", 2, "worker", code));

    assertThat(violates(Rule.RECONCILER_WAITS, job)).isEqualTo(isViolation);
  }

  @ParameterizedTest
  @CsvSource({"1, 1, false", "2, 1, true", "1, 2, true"})
  void memberWithoutAFile_isUnknownOnlyToThePreviousRelease(
      int endedByIt, int generation, boolean isViolation) {
    HistoryBuilder job =
        ambiguous("manual_resolution")
            .and(new Fact.Recovered(at(60), 1, at(10), "unknown"))
            .and(new Fact.MemberRecord(at(20), generation, false))
            .and(new Fact.PreviousRelease(at(60), endedByIt));

    assertThat(violates(Rule.RECOVERY_FOLLOWS_THE_HANDOFF_RECORD, job)).isEqualTo(isViolation);
  }

  @Test
  void lookupAfterALoss_waitsOneLeaseFromTheFailover() {
    assertThat(earlyLookupsAfterALoss(ready("provider_keyed"), 599)).isNotEmpty();
    assertThat(earlyLookupsAfterALoss(ready("provider_keyed"), 600)).isEmpty();
  }

  @Test
  void loss_doesNotShortenTheWaitForAnUnansweredAttempt() {
    assertThat(earlyLookupsAfterALoss(ambiguous("provider_keyed"), 799)).isNotEmpty();
    assertThat(earlyLookupsAfterALoss(ambiguous("provider_keyed"), 800)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "resolve, 110, 900, false",
    "retry, 110, 900, true", // no operator has ruled the effect out
    "resolve, 99, 900, true", // the attempt has not begun
    "resolve, 201, 900, true", // the attempt has ended
    "resolve, 160, 150, true" // the attempt has lost its lease
  })
  void lookupBeforeAResend_needsNoWait(
      String command, int lookupMillis, int suspendedMillis, boolean isViolation) {
    HistoryBuilder job =
        ambiguous("reconcile_before_retry")
            .and(suspended(60), command(70, command, "ready"), permit(2, 2, "unknown", 100, 200))
            .and(suspended(suspendedMillis), new Reconciliation(at(lookupMillis)));

    assertThat(violates(Rule.RECONCILER_WAITS, job)).isEqualTo(isViolation);
  }

  private static List<Fact> earlyLookupsAfterALoss(HistoryBuilder job, int lookupMillis) {
    Event loss = new Event(at(299), "failover", 0, null, null);
    Fact lookup = new Reconciliation(at(lookupMillis));
    return Rule.RECONCILER_WAITS.violations(
        job.and(new Fact.Failover(at(100), null), loss, suspended(300), lookup).history());
  }

  @ParameterizedTest
  @EnumSource
  void violatingHistory_isReported(Rule rule) {
    assertThat(rule.violations(requireNonNull(VIOLATING.get(rule)).history())).isNotEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void borderlineValidHistory_violatesNoRule(Rule rule) {
    assertThat(HistoryChecker.violations(requireNonNull(VALID.get(rule)).history())).isEmpty();
  }

  /** Fails if the protocol changes a sentence that a rule quotes. */
  @ParameterizedTest
  @EnumSource
  void sentence_isQuotedFromTheProtocol(Rule rule) throws IOException {
    Path internals = Path.of("../../docs/internals");
    String page =
        (Files.readString(internals.resolve("protocol.md"))
                + Files.readString(internals.resolve("terms.md")))
            .replaceAll("\\s+", " ");

    assertThat(page.contains(rule.sentence())).as(rule.sentence()).isTrue();
  }

  @Test
  void failedJobWithAnEffect_isValidIfARestoreUndidItsRetry() {
    HistoryBuilder retried =
        finished("failed").and(new Effect(at(90), ALICE, 2, WORK, true, at(80)));

    assertThat(Rule.AMBIGUOUS_JOB_NEVER_FAILS.violations(retried.history())).isNotEmpty();
    assertThat(
            Rule.AMBIGUOUS_JOB_NEVER_FAILS.violations(
                retried.and(new Restored(at(100), at(70))).history()))
        .isEmpty();
  }

  @Test
  void jobThatFailsAfterARestore_isReportedIfItHadAnEffect() {
    HistoryBuilder finished = finished("failed").and(effect(40), new Restored(at(50), at(5)));

    assertThat(Rule.AMBIGUOUS_JOB_NEVER_FAILS.violations(finished.history())).isNotEmpty();
  }

  @Test
  void missingCompletionCallback_isReportedOnceOverdue() {
    assertThat(HistoryChecker.violations(finished("failed").and(new Quiescent(at(900))).history()))
        .extracting(Violation::rule)
        .containsExactly(Rule.COMPLETION_CALLBACK_RUNS_ONCE);
  }

  @Test
  void completionCallbackWithWrongState_isReported() {
    assertThat(
            HistoryChecker.violations(
                finished("failed").and(new Completion(at(70), "canceled", "no")).history()))
        .extracting(Violation::rule)
        .containsExactly(Rule.COMPLETION_CALLBACK_RUNS_ONCE);
  }

  @Test
  void lateOutcome_requiresNoSecondCallback() {
    HistoryBuilder late =
        finished("failed")
            .and(
                new Completion(at(70), "failed", "no"),
                new Event(at(80), "late_outcome", 1, "worker", null),
                new Quiescent(at(900)));
    assertThat(Rule.COMPLETION_CALLBACK_RUNS_ONCE.violations(late.history())).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"no, yes, 80, false", "no, yes, 59, true", "yes, yes, 80, true"})
  void secondCompletionCallback_needsALaterReportAndNeverRepeatsYes(
      String firstEffect, String secondEffect, int reportedAt, boolean isViolation) {
    HistoryBuilder job =
        finished("failed")
            .and(
                new Completion(at(70), "failed", firstEffect),
                new Event(at(reportedAt), "outcome", 0, "application", "succeeded"),
                new Completion(at(90), "failed", secondEffect));

    assertThat(violates(Rule.COMPLETION_CALLBACK_RUNS_ONCE, job)).isEqualTo(isViolation);
  }

  @ParameterizedTest
  @CsvSource({"unknown, 80, false", "unknown, 59, true", "no, 80, true"})
  void lossOfAFinishedJob_explainsOnlyACallbackThatSeesUnknown(
      String secondEffect, int storedAt, boolean isViolation) {
    HistoryBuilder job =
        finished("failed")
            .and(
                new Completion(at(70), "failed", "no"),
                new Event(at(storedAt), "failover", 0, null, "failed"),
                new Completion(at(90), "failed", secondEffect));

    assertThat(violates(Rule.COMPLETION_CALLBACK_RUNS_ONCE, job)).isEqualTo(isViolation);
  }

  @ParameterizedTest
  @CsvSource({
    "provider_keyed, provider_keyed, unknown, false",
    "provider_keyed, idempotent, unknown, true",
    "manual_resolution, provider_keyed, unknown, true",
    "provider_keyed, manual_resolution, unknown, true",
    "provider_keyed, manual_resolution, no_effect, false",
    "manual_resolution, manual_resolution, no_effect, true"
  })
  void repeat_needsTheSameSafetyInBothDeclarations(
      String first, String second, String secondState, boolean isViolation) {
    HistoryBuilder job =
        ambiguous("idempotent")
            .and(
                new Fact.Declared(at(10), 1, first, null),
                new Fact.Declared(at(160), 2, second, null))
            .and(permit(2, 2, secondState, 160, 200));

    assertThat(violates(Rule.AMBIGUOUS_EFFECT_IS_NOT_REPEATED, job)).isEqualTo(isViolation);
  }

  private static HistoryBuilder reversed() {
    return succeeded("provider_keyed")
        .and(new Fact.Reversal(at(50), "debit"), new Fact.CountedSuccess(at(60), "debit", false));
  }

  private static HistoryBuilder sentThrice(Answer second) {
    return ambiguous("reconcile_before_retry")
        .and(
            new Fact.Request(at(10), 1, false),
            new Fact.EmptyLookup(at(150), Answer.RULED_OUT),
            new Fact.Request(at(160), 2, false),
            new Fact.EmptyLookup(at(240), Answer.NOT_FOUND),
            new Fact.EmptyLookup(at(250), second),
            new Fact.Request(at(260), 3, false));
  }

  @ParameterizedTest
  @CsvSource({"5151, 5151, false", "5150, 9000, true", "9000, 5150, true"})
  void repeat_mustFitBothWindows(int firstMillis, int secondMillis, boolean isViolation) {
    HistoryBuilder job =
        ambiguous("provider_keyed")
            .and(
                new Fact.Declared(at(10), 1, "provider_keyed", Duration.ofMillis(firstMillis)),
                new Fact.Declared(at(160), 2, "provider_keyed", Duration.ofMillis(secondMillis)),
                permit(2, 2, "unknown", 160, 200));

    assertThat(violates(Rule.REPEAT_FITS_THE_WINDOW, job)).isEqualTo(isViolation);
  }

  @Test
  void successThatNoAttemptExplains_mustBeAConflict() {
    Fact success = new Fact.Evidence(at(90), "applied", 0, "ch_1");

    assertThat(violates(Rule.CONTRADICTION_IS_A_CONFLICT, ready("provider_keyed").and(success)))
        .isTrue();
    assertThat(violates(Rule.CONTRADICTION_IS_A_CONFLICT, succeeded("provider_keyed").and(success)))
        .isFalse();
  }

  @Test
  void successAfterALoss_isNoConflict_unlessAWorkerHasClaimedTheJobAgain() {
    Fact success = new Fact.Evidence(at(90), "applied", 1, "ch_1");
    Fact loss = new Fact.Permit(at(70), 2, 0, 1, /* worker= */ null, "unknown", at(70));
    Fact claim = permit(2, 2, "unknown", 70, 80);
    String safety = "reconcile_before_retry";

    assertThat(violates(Rule.CONTRADICTION_IS_A_CONFLICT, ambiguous(safety).and(loss, success)))
        .isFalse();
    assertThat(violates(Rule.CONTRADICTION_IS_A_CONFLICT, ambiguous(safety).and(claim, success)))
        .isTrue();
  }

  @Test
  void jobOfAReplayPeriod_mayAwaitItsReview() {
    HistoryBuilder job = ready("manual_resolution").and(new Fact.Failover(at(-7_200_000), null));

    assertThat(violates(Rule.REPEATED_ENQUEUE_IS_AMBIGUOUS, job)).isTrue();
    assertThat(violates(Rule.REPEATED_ENQUEUE_IS_AMBIGUOUS, job.and(new Fact.AwaitsReview(at(0)))))
        .isFalse();
  }

  /** A retried job finishes again and gets another callback. */
  @Test
  void retriedJob_getsACallbackPerCompletion() {
    HistoryBuilder retried =
        finished("failed")
            .and(
                new Completion(at(70), "failed", "no"),
                command(80, "retry", "ready"),
                new Quiescent(at(900)));
    assertThat(HistoryChecker.violations(retried.history()))
        .extracting(Violation::rule)
        .containsExactly(Rule.COMPLETION_CALLBACK_RUNS_ONCE);

    assertThat(
            HistoryChecker.violations(
                retried.and(new Completion(at(90), "failed", "no")).history()))
        .isEmpty();
  }

  @Test
  void permitLostWithARestoredStore_isNotAViolation() {
    HistoryBuilder lost =
        ready("idempotent")
            .and(attempt(1))
            .without(Handoff.class)
            .without(Fact.HandoffRecord.class);
    assertThat(HistoryChecker.violations(lost.history())).isNotEmpty();

    assertThat(HistoryChecker.violations(lost.and(new Restored(at(70), at(5))).history()))
        .isEmpty();
  }

  @Test
  void jobClaimedAfterItsDeadline_hasAnOwnerlessLeaseAndNoPermit() {
    HistoryBuilder claimed =
        enqueued("idempotent")
            .and(new Dispatch(at(0), "leased", 1, false, at(9), new Lease(null, at(9), at(9))));

    assertThat(HistoryChecker.violations(claimed.history())).isEmpty();
  }

  @Test
  void permitResolvedAfterTheNextClaim_isNotAViolation() {
    HistoryBuilder resolved =
        finished("failed")
            .without(Permit.class)
            .and(permit(1, 1, "no_effect", 10, 900), permit(2, 2, "no_effect", 160, 900));

    assertThat(HistoryChecker.violations(resolved.history())).isEmpty();
  }

  @Test
  void resolvedSuccess_requiresAnEffectFromSomeClaim() {
    HistoryBuilder resolved =
        enqueued("manual_resolution")
            .and(permit(1, 1, "applied", 10, 600), command(600, "resolve", "succeeded"));
    assertThat(HistoryChecker.violations(resolved.history()))
        .extracting(Violation::rule)
        .containsExactly(Rule.SUCCESS_MATCHES_ITS_CLAIM);

    assertThat(HistoryChecker.violations(resolved.and(attempt(1)).history())).isEmpty();
  }

  /**
   * The operation ch_1 is reported as pending at 15 ms, and the handoff record is written at 25 ms.
   * The handoff is valid only if ch_1 was rejected before the handoff.
   */
  @ParameterizedTest
  @CsvSource({"ch_1, 20, false", "ch_1, 10, false", "ch_2, 20, true", "ch_1, 26, true"})
  void handoffAfterPendingOutcome_needsAnEarlierRejectionOfThatOperation(
      String rejectedReference, int rejectedAt, boolean isViolation) {
    HistoryBuilder job =
        succeeded("manual_resolution")
            .and(new Fact.Evidence(at(15), "accepted", 1, "ch_1"))
            .and(new Fact.Evidence(at(rejectedAt), "rejected", 0, rejectedReference));

    assertThat(violates(Rule.EVIDENCE_REFUSES_HANDOFFS, job)).isEqualTo(isViolation);
  }

  @ParameterizedTest
  @CsvSource({"resolve, ready, false", "resolve, succeeded, true"})
  void handoffAfterPendingOutcome_needsAResolutionWithoutEffect(
      String name, String resultingState, boolean isViolation) {
    HistoryBuilder job =
        succeeded("manual_resolution")
            .and(
                new Fact.Evidence(at(15), "accepted", 1, "ch_1"),
                command(20, name, resultingState));

    assertThat(violates(Rule.EVIDENCE_REFUSES_HANDOFFS, job)).isEqualTo(isViolation);
  }

  @ParameterizedTest
  @CsvSource({
    "provider_keyed, failed, false",
    "provider_keyed, canceled, false",
    "manual_resolution, failed, true"
  })
  void rejectedAttempt_rulesOutAPendingOperationOnlyForKeyedJobs(
      String safety, String finalState, boolean isViolation) {
    HistoryBuilder job =
        ready(safety)
            .and(new Fact.Evidence(at(15), "accepted", 1, "ch_1"))
            .and(
                new Event(at(20), finalState, 1, null, "card_declined"),
                command(30, "retry", "ready"));

    assertThat(violates(Rule.EVIDENCE_KEEPS_AMBIGUITY, job)).isEqualTo(isViolation);
  }

  @ParameterizedTest
  @CsvSource({"retry, ready, false", "release, ready, true"})
  void cancellation_isUndoneOnlyByARetry(String name, String resultingState, boolean isViolation) {
    HistoryBuilder job =
        ready("idempotent").and(new Canceled(at(60)), command(70, name, resultingState));

    assertThat(violates(Rule.ACKNOWLEDGED_WRITE_IS_DURABLE, job)).isEqualTo(isViolation);
  }

  @ParameterizedTest
  @CsvSource({"reschedule, ready, false", "cancel, canceled, true"})
  void earlyClaim_needsACommandThatMadeTheJobReady(
      String name, String resultingState, boolean isViolation) {
    HistoryBuilder job = delayed().and(command(5, name, resultingState));

    assertThat(violates(Rule.CLAIMED_ONLY_WHEN_DUE, job)).isEqualTo(isViolation);
  }

  @ParameterizedTest
  @CsvSource({
    "retry, ready, false",
    "reconcile, ready, false",
    "cancel, leased, true",
    "no_data_loss, ready, true"
  })
  void earlyRetry_needsACommandThatMadeTheJobReady(
      String name, String resultingState, boolean isViolation) {
    HistoryBuilder job =
        ambiguous("idempotent")
            .and(command(70, name, resultingState), permit(2, 2, "unknown", 80, 200));

    assertThat(violates(Rule.RETRY_WAITS, job)).isEqualTo(isViolation);
  }

  @ParameterizedTest
  @CsvSource({
    "resolve, succeeded, false",
    "complete, succeeded, false",
    "resolve, ready, true",
    "cancel, leased, true"
  })
  void successWithoutAResponse_needsACommandThatReportedIt(
      String name, String resultingState, boolean isViolation) {
    HistoryBuilder job =
        succeeded("idempotent")
            .without(Effect.class)
            .and(
                new Effect(at(40), ALICE, 1, WORK, /* responseSent= */ false, at(20)),
                command(60, name, resultingState));

    assertThat(violates(Rule.SUCCESS_MATCHES_ITS_CLAIM, job)).isEqualTo(isViolation);
  }

  @ParameterizedTest
  @CsvSource({
    "resolve, ready, false",
    "complete, failed, false",
    "complete, awaiting_outcome, true",
    "retry, ready, true"
  })
  void pendingJob_isClaimedAgainOnlyAfterItsOutcomeIsKnown(
      String name, String resultingState, boolean isViolation) {
    HistoryBuilder job =
        succeeded("idempotent").and(new Fact.Pending(at(2)), command(5, name, resultingState));

    assertThat(violates(Rule.PENDING_JOB_IS_NOT_RESENT, job)).isEqualTo(isViolation);
  }

  @ParameterizedTest
  @CsvSource({"retry, ready, false", "acknowledge, failed, true"})
  void secondCompletionCallback_needsARetryOfTheJob(
      String name, String resultingState, boolean isViolation) {
    HistoryBuilder job =
        finished("failed")
            .and(
                new Completion(at(70), "failed", "no"),
                command(75, name, resultingState),
                new Completion(at(80), "failed", "no"));

    assertThat(violates(Rule.COMPLETION_CALLBACK_RUNS_ONCE, job)).isEqualTo(isViolation);
  }
}
