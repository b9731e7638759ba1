package dev.handofffence.console;

import static dev.handofffence.console.ConsoleFixture.CHARGE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Evidence;
import dev.handofffence.LookupDelay;
import dev.handofffence.Outcome;
import dev.handofffence.Provider;
import dev.handofffence.ProviderSafety;
import dev.handofffence.Schedule;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkState;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each alert of the overview is on exactly while its cause lasts. */
class OverviewIncidentsTest {

  private static final String CALM = "No job needs attention";
  private static final AuditInfo AUDIT = AuditInfo.reason("test");

  @AutoClose private final ConsoleFixture console = new ConsoleFixture();

  @BeforeEach
  void addAWorker() {
    console.registerWorker("payments", Duration.ZERO, CHARGE.name());
  }

  @Test
  void outage_endsWhenLaterAttemptsSucceed_althoughItsJobsStillWait() {
    startOutage();
    assertThat(overview()).contains("Attempts of charge-card have failed recently");

    console.runMany(CHARGE, "next-", 1, Outcome.applied("ok"));
    assertThat(overview()).as("one success amid errors").contains("have failed recently");

    ageErrors("2 minutes");
    assertThat(overview())
        .contains(CALM, "<b>6</b> Retrying")
        .doesNotContain("have failed recently");
    assertThat(console.html("/providers")).doesNotContain("failing");
  }

  @Test
  void outageWithoutRecentAttempts_isNotSaidToGoOn() {
    startOutage();
    ageErrors("12 minutes");

    assertThat(overview())
        .contains("Jobs of charge-card still wait after failed attempts")
        .doesNotContain("have failed recently", CALM);
  }

  @Test
  void outage_isDatedFromItsFirstError_althoughThatJobNoLongerWaits() {
    startOutage();
    console.sql("UPDATE durable.attempt_rollup SET first_at = first_at - interval '10 minutes'");
    assertThat(overview()).contains("began up to 11 min ago");

    console.runMany(CHARGE, "paid-", 1, Outcome.applied("ok"));
    ageAttempts("4 minutes", "'succeeded'");
    assertThat(overview()).as("after a success in between").contains("began up to 5 min ago");
  }

  @Test
  void successThatWasCorrectedToARejection_isBehindTheLinkOfItsRow() {
    console.run("order-disputed", "", Outcome.applied("ok", "ch_1"));
    Outcome<String> rejected = Outcome.rejected("failed", "ch_1");
    console.queue().reportOutcome(CHARGE, "ch_1", rejected);
    console.operator().resolve(WorkFilter.byKey("order-disputed"), rejected, AUDIT);

    String jobs = "/work?effect=no&contract=charge-card";
    assertThat(overview())
        .contains(jobs.replace("&", "&amp;") + "\"")
        .doesNotContain("unspecified");
    assertThat(console.html(jobs)).contains("order-disputed");
  }

  @Test
  void jobThatWasRuledOut_isNoLongerCalledAmbiguous() {
    UUID job = console.ambiguousJob("order-lost");
    console.operator().resolve(WorkFilter.byId(job), Evidence.ruledOut(), AUDIT);

    assertWarnsOnBothPages("Had no effect, and waits for an operator to retry or cancel it");
    assertThat(overview()).doesNotContain("Ambiguous");
  }

  @Test
  void failuresAfterManySuccesses_areReportedUntilAJobSucceeds() {
    console.runMany(CHARGE, "paid-", 10, Outcome.applied("ok"));
    console.runMany(CHARGE, "expired-", 5, WorkExit.failedWithoutEffect("api_key_expired"));
    assertThat(overview()).contains(CALM);

    console.runMany(CHARGE, "more-", 1, WorkExit.failedWithoutEffect("api_key_expired"));
    console.queue().enqueueAndCommit(CHARGE.request("canceled", ""));
    console.queue().cancel(CHARGE, "canceled");
    assertWarnsOnBothPages("jobs has failed, most often with <code>api_key_expired");

    console.operator().retry(WorkFilter.byState(WorkState.FAILED), AUDIT);
    console.runDue(CHARGE, Outcome.applied("ok"));
    assertThat(overview()).contains(CALM, "<b>0</b> Failed");
  }

  @Test
  void rareSuccess_doesNotHideThatNearlyAllJobsFail() {
    console.runMany(CHARGE, "expired-", 10, WorkExit.failedWithoutEffect("api_key_expired"));
    console.runMany(CHARGE, "paid-", 1, Outcome.applied("ok"));
    assertThat(overview()).contains("Nearly all of the latest").doesNotContain(CALM);

    ageErrors("2 minutes");
    assertThat(overview()).contains(CALM, "<b>10</b> Failed");
  }

  @Test
  void declinesThatNoWorkerHasReportedYet_areNoSeries() {
    console.runMany(CHARGE, "paid-", 1, Outcome.applied("ok"));
    console.runMany(CHARGE, "declined-", 6, Outcome.rejected("card_declined"));
    console.sql("DELETE FROM durable.attempt_rollup WHERE kind = 'declined'");

    assertThat(overview()).contains(CALM, "<b>6</b> Failed");
  }

  @Test
  void drainedWorker_isMissedAlthoughAnotherRunsOtherJobs() {
    console.registerWorker("mail", Duration.ZERO);
    console.queue().enqueueAndCommit(CHARGE.request("order-1", ""));
    assertThat(overview()).contains(CALM);

    var payments =
        console.operator().workers().list().stream()
            .filter(worker -> worker.displayName().equals("payments"))
            .findAny()
            .orElseThrow();
    console.operator().workers().drain(payments.workerId(), AUDIT);
    assertThat(overview()).contains("no active worker runs their type", "concerns <b>charge-card");
    assertThat(console.html("/attention"))
        .contains("No active worker runs charge-card")
        .doesNotContain("Nothing is stuck");

    console.operator().workers().resume(payments.workerId(), AUDIT);
    assertThat(overview()).contains(CALM);
  }

  @Test
  void pause_rulesOutTheAllClearOfItsOwnJobs() {
    console.runMany(CHARGE, "paid-", 1, Outcome.applied("ok"));
    console.registerWorker("mail", Duration.ZERO);
    console.operator().flow().pause(FlowTarget.ofContract("send-invoice"), AUDIT);
    assertThat(overview()).contains("Paused: Job type send-invoice").doesNotContain(CALM);
    assertThat(console.html("/?contract=charge-card"))
        .contains("No charge-card job needs attention")
        .doesNotContain("Paused");

    console.operator().flow().pause(FlowTarget.all(), AUDIT);
    assertThat(console.html("/?contract=charge-card"))
        .contains("Paused: All jobs")
        .doesNotContain("needs attention");
  }

  @Test
  void seriesOfLateRejections_rulesOutTheAllClear() {
    for (int i = 0; i < 12; i++) {
      console.run("debit-" + i, "", Outcome.pending("dd_" + i, Duration.ofDays(2)));
      console.queue().reportOutcome(CHARGE, "dd_" + i, Outcome.rejected("bad_creditor_id"));
    }

    assertWarnsOnBothPages("rejected or reversed a whole series");
    assertThat(overview()).containsSubsequence("Right after another", ">12<", ">11<");
  }

  @Test
  void jobsThatExpireInTheQueue_ruleOutTheAllClear() {
    for (int i = 0; i < 6; i++) {
      console
          .queue()
          .enqueueAndCommit(
              CHARGE.request("order-" + i, "").deadline(Instant.now().plus(Duration.ofHours(1))));
    }
    console.sql(
        "UPDATE durable.work SET deadline_at = now(); UPDATE durable.dispatch SET deadline_at = now()");
    console.runDue(CHARGE, Outcome.applied("ok"));
    assertThat(overview())
        .contains("<b>6</b> Failed", "failed without an attempt")
        .doesNotContain(CALM);

    console.runMany(CHARGE, "paid-", 1, Outcome.applied("ok"));
    assertThat(overview()).contains(CALM);
  }

  @Test
  void longWaitThatTheProviderAsksFor_rulesOutTheAllClear() {
    var contract = CHARGE.provider(Provider.named("bank"));
    console.runMany(contract, "order-", 1, WorkExit.throttled("http_429", Duration.ofMinutes(10)));
    assertThat(overview()).contains("Provider bank has asked to wait until").doesNotContain(CALM);

    console.operator().flow().resume(FlowTarget.ofProvider("bank"), AUDIT);
    assertThat(overview()).contains(CALM);
  }

  @Test
  void queueThatDoesNotMove_rulesOutTheAllClear() {
    console.queue().enqueueAndCommit(CHARGE.request("order-1", ""));
    assertThat(overview()).contains(CALM);

    console.advanceTime(Duration.ofMinutes(2));
    assertWarnsOnBothPages("No attempt of <b>charge-card</b> has gone through");
    assertThat(overview()).contains("1 job is queued");

    console.operator().flow().pause(FlowTarget.all(), AUDIT);
    assertThat(overview()).as("the pause explains it").doesNotContain("has gone through");
  }

  @Test
  void longQueueThatMoves_isRoutine() {
    console.runMany(CHARGE, "paid-", 1, Outcome.applied("ok"));
    console.runMany(CHARGE, "declined-", 1, Outcome.rejected("card_declined"));
    console.queue().enqueueAndCommit(CHARGE.request("order-1", ""));
    console.advanceTime(Duration.ofMinutes(2));
    ageAttempts("2 minutes", "'succeeded'");
    assertThat(overview()).contains(CALM);

    ageErrors("2 minutes");
    assertThat(overview()).contains("has gone through").doesNotContain(CALM);
  }

  @Test
  void fewJobsThatKeepFailing_ruleOutTheAllClearUntilAnAttemptGoesThrough() {
    console.runMany(CHARGE, "lost-", 2, WorkExit.retryBeforeEffect("http_401"));
    console.sql("UPDATE durable.dispatch SET due_at = now() + interval '1 hour'");
    assertThat(overview()).contains(CALM);

    console.advanceTime(Duration.ofMinutes(2));
    assertThat(overview())
        .contains("has gone through", "most often with <code>http_401", "2 jobs are retrying")
        .doesNotContain(CALM, "banner bad");

    console.runMany(CHARGE, "paid-", 1, Outcome.applied("ok"));
    ageAttempts("2 minutes", "'succeeded', 'error'");
    assertThat(overview()).as("a quiet minute after the success").contains(CALM);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shortWaitThatTheProviderAsksFor_isRoutineOnlyWhileAttemptsGoThrough(boolean isDeclared) {
    var contract = isDeclared ? CHARGE.provider(Provider.named("bank")) : CHARGE;
    console.runMany(contract, "paid-", 1, Outcome.applied("ok"));
    console.runMany(contract, "order-", 1, WorkExit.throttled("http_429", Duration.ofSeconds(59)));
    assertThat(overview()).contains(CALM);

    ageAttempts("2 minutes", "'succeeded'");
    assertThat(overview()).contains("has asked to wait until").doesNotContain(CALM);
  }

  @Test
  void jobsThatAreCheckedInAReplayPeriod_ruleOutTheAllClear() {
    console.rotateEpoch();
    var failovers = console.operator().failovers();
    failovers.list().forEach(failover -> failovers.acknowledge(failover.id(), AUDIT));
    console.operator().flow().resume(FlowTarget.all(), AUDIT);
    assertThat(overview()).contains(CALM);

    var transfer =
        WorkContract.of(
            "transfer", String.class, String.class, ProviderSafety.RECONCILE_BEFORE_RETRY);
    console.registerWorker("bank", Duration.ZERO, transfer.name());
    console.queue().enqueueAndCommit(transfer.request("order-1", ""));
    Worker.builder(console.queue())
        .register(
            WorkDefinition.of(transfer)
                .alwaysAuthorized()
                .send(_ -> Outcome.applied("ok"))
                .reconcile(LookupDelay.atMost(Duration.ofHours(1)), (_, _) -> Evidence.notFound()))
        .runOnce(1, Duration.ofMinutes(5));
    assertWarnsOnBothPages("may repeat one that a failover has lost");
    assertThat(overview()).contains("1 job is checking");
  }

  @ParameterizedTest
  @CsvSource({
    // the last two samples, the age of the last one in seconds, the trend to a backlog of one job
    "1, 10, 50, Down</b> from 10 at",
    "0, 12, 50, Down</b> from 12 at",
    "0, 1, 50, Up</b> from 0 at",
    "0, 2, -60, Up</b> from 0 at"
  })
  void backlogTrend_turnsOnceTheLastSampleIsOldEnough(int first, int last, int age, String trend) {
    console.queue().enqueueAndCommit(CHARGE.request("order-1", ""));
    console.sql(
        """
        INSERT INTO durable.backlog_sample (minutes, bucket, contract_name, jobs)
        VALUES (1, now() - interval '2 minutes', '', %d), (1, now() - interval '%d seconds', '', %d)
        """
            .formatted(first, age, last));

    assertThat(overview()).contains(trend);
  }

  /** A backlog can rise again between two samples, so the page must not claim a direction now. */
  @Test
  void backlogTrend_namesTheTimeOfItsSample() {
    Instant sampledAt = Instant.now().minus(Duration.ofMinutes(2));
    console.sql(
        "INSERT INTO durable.backlog_sample (minutes, bucket, contract_name, jobs) VALUES (1, '%s', '', 91)"
            .formatted(sampledAt));

    assertThat(overview()).contains("Down</b> from 91 at " + Chart.TIME.format(sampledAt) + " UTC");
  }

  @Test
  void backlog_hasBlockedAndThrottledJobs_butNoneThatStartLater() {
    console.runMany(
        CHARGE, "throttled-", 2, WorkExit.throttled("http_429", Duration.ofMinutes(10)));
    var later = Duration.ofDays(1);
    console.queue().enqueueAndCommit(CHARGE.request("first", "").orderingKey("alice"));
    console.queue().enqueueAndCommit(CHARGE.request("blocked", "").orderingKey("alice"));
    console.queue().enqueueAndCommit(CHARGE.request("third", "").orderingKey("alice").delay(later));
    console.queue().enqueueAndCommit(CHARGE.request("tomorrow", "").delay(later));
    console.sql("DELETE FROM durable.backlog_sample; SELECT durable.sample_backlog()");

    assertThat(overview())
        .contains("<b>1</b> Blocked", "<b>4</b> waiting now", "The same</b> as at");
  }

  @Test
  void callbackThatWaitsForItsBackoff_isNotSaidToFailStill() {
    console.queue().enqueueAndCommit(CHARGE.request("order-1", ""));
    Worker.builder(console.queue())
        .register(
            WorkDefinition.of(CHARGE)
                .alwaysAuthorized()
                .send(_ -> Outcome.applied("ok"))
                .onCompletion((_, _) -> {
                  throw new IllegalStateException("The column is missing");
                }))
        .runOnce(1, Duration.ofMinutes(5));

    assertThat(overview())
        .contains("Completion callbacks have failed or are overdue")
        .doesNotContain("are failing", CALM);
  }

  @Test
  void overdueSchedule_isSaidToStopOnlyItsOwnJobs() {
    console.queue().schedule(Schedule.every(Duration.ofMinutes(1), CHARGE.request("sweep", "")));
    console.sql("UPDATE durable.schedule SET clock_offset = '10 minutes'");

    assertWarnsOnBothPages("A schedule is overdue, so one of its runs has not been enqueued");
  }

  @Test
  void blockedJobs_areCounted() {
    assertThat(overview()).doesNotContain("Blocked");
    console.queue().enqueueAndCommit(CHARGE.request("first", "").orderingKey("alice"));
    console.queue().enqueueAndCommit(CHARGE.request("second", "").orderingKey("alice"));

    assertThat(overview()).contains("<b>1</b> Blocked", "<b>1</b> Queued");
  }

  private void assertWarnsOnBothPages(String warning) {
    assertThat(overview()).contains(warning).doesNotContain(CALM);
    assertThat(console.html("/attention")).contains(warning).doesNotContain("Nothing is stuck");
  }

  private void startOutage() {
    console.runMany(CHARGE, "lost-", 6, WorkExit.retryBeforeEffect("http_503"));
    console.sql("UPDATE durable.dispatch SET due_at = now() + interval '1 hour'");
  }

  private void ageErrors(String interval) {
    ageAttempts(interval, "'error', 'declined'");
  }

  private void ageAttempts(String interval, String kinds) {
    console.sql(
        "UPDATE durable.attempt_rollup SET last_at = last_at - interval '%s' WHERE kind IN (%s)"
            .formatted(interval, kinds));
  }

  private String overview() {
    return console.html("/");
  }
}
