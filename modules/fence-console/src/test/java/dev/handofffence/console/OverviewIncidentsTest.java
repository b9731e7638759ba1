package dev.handofffence.console;

import static dev.handofffence.console.ConsoleFixture.CHARGE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Outcome;
import dev.handofffence.Provider;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkState;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.WorkFilter;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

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
    assertThat(overview()).contains("Attempts of charge-card keep failing");

    console.runMany(CHARGE, "next-", 1, Outcome.applied("ok"));
    assertThat(overview()).as("one success amid errors").contains("keep failing");

    ageErrors("2 minutes");
    assertThat(overview()).contains(CALM, "<b>6</b> Retrying").doesNotContain("keep failing");
    assertThat(console.html("/providers")).doesNotContain("failing");
  }

  @Test
  void outageWithoutRecentAttempts_isNotSaidToGoOn() {
    startOutage();
    ageErrors("12 minutes");

    assertThat(overview())
        .contains("The last attempts of charge-card failed")
        .doesNotContain("keep failing", CALM);
  }

  @Test
  void failuresAfterManySuccesses_areReportedUntilAJobSucceeds() {
    console.runMany(CHARGE, "paid-", 10, Outcome.applied("ok"));
    console.runMany(CHARGE, "expired-", 5, WorkExit.failedWithoutEffect("api_key_expired"));
    assertThat(overview()).contains(CALM);

    console.runMany(CHARGE, "more-", 1, WorkExit.failedWithoutEffect("api_key_expired"));
    assertThat(overview())
        .contains("jobs have all failed, most often with <code>api_key_expired")
        .doesNotContain(CALM);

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

    assertThat(overview()).contains("rejected or reversed a whole series").doesNotContain(CALM);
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
  void blockedJobs_areCounted() {
    assertThat(overview()).doesNotContain("Blocked");
    console.queue().enqueueAndCommit(CHARGE.request("first", "").orderingKey("alice"));
    console.queue().enqueueAndCommit(CHARGE.request("second", "").orderingKey("alice"));

    assertThat(overview()).contains("<b>1</b> Blocked", "<b>1</b> Queued");
  }

  private void startOutage() {
    console.runMany(CHARGE, "lost-", 6, WorkExit.retryBeforeEffect("http_503"));
    console.sql("UPDATE durable.dispatch SET due_at = now() + interval '1 hour'");
  }

  private void ageErrors(String interval) {
    console.sql(
        "UPDATE durable.attempt_rollup SET last_at = last_at - interval '%s' WHERE kind IN ('error', 'declined')"
            .formatted(interval));
  }

  private String overview() {
    return console.html("/");
  }
}
