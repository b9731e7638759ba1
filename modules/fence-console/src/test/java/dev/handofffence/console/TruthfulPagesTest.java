package dev.handofffence.console;

import static dev.handofffence.console.ConsoleFixture.CHARGE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Limit;
import dev.handofffence.Outcome;
import dev.handofffence.Provider;
import dev.handofffence.RetryPolicy;
import dev.handofffence.Schedule;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that pages, previews and refusals say what is true, and keep what the user has entered. */
@Tag("slow")
class TruthfulPagesTest {

  private static final AuditInfo AUDIT = AuditInfo.reason("test");

  @AutoClose private final ConsoleFixture console = new ConsoleFixture();
  private final WorkOperator operator = console.operator();

  @Test
  void outageBanner_countsTheJobsBehindTheCircuitBreaker() {
    var contract = CHARGE.provider(Provider.named("bank"));
    IntStream.range(0, 12)
        .forEach(i -> console.queue().enqueueAndCommit(contract.request("order-" + i, "")));
    Worker.builder(console.queue())
        .register(
            WorkDefinition.of(contract)
                .alwaysAuthorized()
                .send(work -> WorkExit.ambiguous("http_503")))
        .runOnce(5, Duration.ofMinutes(5));
    console.sql("UPDATE durable.provider_state SET open_until = open_until + interval '1 hour'");

    assertThat(console.open("/").click("7 jobs are queued").keys()).hasSize(7);
  }

  @Test
  void overview_isNotGreenWhileNearlyAllJobsFail() {
    IntStream.range(0, 5).forEach(i -> console.failedJob("order-" + i));
    assertThat(console.open("/").text()).contains("No job needs attention");

    var once = CHARGE.retryPolicy(RetryPolicy.maxAttempts(1));
    console.queue().enqueueAndCommit(once.request("order-5", ""));
    console.runDue(once, WorkExit.retryBeforeEffect("http_503"));
    Screen overview = console.open("/");
    assertThat(overview.text())
        .contains(
            "A series of charge-card jobs has failed", "6 failed in the last hour")
        .doesNotContain("No job needs attention");
    assertThat(overview.click("6 Failed, last hour").keys()).hasSize(6);

    console.run("order-6", "", Outcome.applied("ok"));
    assertThat(console.open("/").text()).contains("No job needs attention", "6 Failed");
    assertThat(console.open("/?period=day").text()).contains("6 Failed, last day");
  }

  @Test
  void reschedule_refusesThePast_andShowsBothTimes() {
    var request = CHARGE.request("order-1", "").runAt(Instant.parse("2090-01-20T09:00:00Z"));
    Screen job = console.open("/work/" + console.queue().enqueueAndCommit(request).workId()).keep();

    for (Screen refused :
        List.of(
            job.press("Preview", "action", "reschedule", "runAt", "2020-01-20T09:00"),
            console
                .open("/work")
                .previewRows("action", "reschedule", "runAt", "2020-01-20T09:00"))) {
      assertThat(refused.notice()).contains("is in the past");
      assertThat(refused.value("runAt")).isEqualTo("2020-01-20T09:00");
      assertThat(refused.value("action")).isEqualTo("reschedule");
    }
    Screen preview = job.press("Preview", "action", "reschedule", "runAt", "2091-02-03T10:00");
    assertThat(preview.text()).contains("Currently due at 2090-01-20", "2091-02-03");
    assertThat(preview.confirm().text()).contains("Rescheduled to 2091-02-03 10:00:00 UTC");
  }

  @Test
  void disputedJob_doesNotContradictItself() {
    UUID id = console.run("order-1", "", Outcome.rejected("declined", "ch_1"));
    console.queue().reportOutcome(CHARGE, "ch_1", Outcome.applied("ok"));
    Screen job = console.open("/work/" + id);

    assertThat(job.text()).contains("happen? Unknown").doesNotContain("has already happened");
    assertThat(job.press("Preview", "action", "applied").confirm().text())
        .contains("happen? Yes")
        .doesNotContain("open conflict");
  }

  @Test
  void refusals_addressTheOperator_andNameTheirJobs() {
    var request = CHARGE.request("order-1", "").deadline(Instant.now().plus(Duration.ofHours(1)));
    Screen job = console.open("/work/" + console.queue().enqueueAndCommit(request).workId()).keep();
    assertThat(job.press("Preview", "action", "reschedule", "runAt", "2090-01-01T00:00").notice())
        .contains("would start after its deadline")
        .doesNotContain("executor", "has passed");

    Screen preview = console.open("/work").previewRows("action", "cancel");
    Screen single = job.press("Preview", "action", "cancel");
    console.runDue(CHARGE, Outcome.applied("ok"));
    assertThat(single.confirm().text()).contains("the job has changed", "happen? Yes");
    Screen result = preview.confirm();
    assertThat(result.html()).contains("notice bad").doesNotContain("notice good", "executor");
    assertThat(result.text()).contains("0 jobs changed", "Unchanged: order-1");

    console.failedJob("order-2");
    assertThat(
            console
                .open("/work?state=failed")
                .press("Preview all matches", "action", "reschedule", "runAt", "2090-01-01T00:00")
                .text())
        .contains("0 jobs would change", "Unchanged: order-2");
  }

  @Test
  void bulkFinding_asksForNoFieldThatItsFormLacks() {
    console.ambiguousJob("order-1");
    console.ambiguousJob("order-2");

    Screen preview = console.open("/work").previewRows("action", "applied");

    assertThat(preview.text())
        .contains("2 jobs would change", "record the outcome of that job alone")
        .doesNotContainIgnoringCase("go back and");
  }

  @Test
  void refusedForm_keepsItsInput_orLinksToItsPage() {
    String job = "/work/" + console.failedJob("order-1");
    Screen list = console.open("/work").previewRows("action", "reschedule");
    assertThat(list.notice()).contains("enter the new start time");
    assertThat(list.page().getByLabel("Select order-1").isChecked()).isTrue();

    Screen limit =
        console
            .open("/providers")
            .press("Set limit", "jobs", "provider:charge-card", "rate", "300");
    assertThat(limit.notice()).contains("Choose the period");
    assertThat(limit.value("rate")).isEqualTo("300");
    assertThat(limit.value("jobs")).isEqualTo("provider:charge-card");

    Screen stale = console.open(job);
    stale
        .page()
        .locator(".actions [name=token]")
        .evaluate("token => token.value = 'of-an-earlier-process'");
    assertThat(stale.press("Preview", "action", "retry").click("Start again").text())
        .contains("charge-card order-1");

    Screen.Form form = console.open(job).press("Preview", "action", "retry").confirmation();
    assertThat(form.enter("reason", "   ").refusedField()).isEqualTo("reason");
    form.button().evaluate("button => button.form.noValidate = true");
    Screen again = form.send();
    assertThat(again.notice()).contains("Enter a reason");
    assertThat(again.confirm().notice()).startsWith("Action applied.");
  }

  @Test
  void schedule_showsOnlyTheRunsThatWillHappen() {
    console.queue().schedule(Schedule.every(Duration.ofDays(7), CHARGE.request("weekly", "")));
    Screen requested = console.open("/schedules").press("Run now").confirm();
    assertThat(requested.text()).contains("requested Waiting for a worker");

    Screen pause = requested.press("Pause");
    assertThat(pause.text()).contains("The requested run still happens");
    assertThat(pause.confirm().text()).contains("paused requested");

    console.runDue(CHARGE, Outcome.applied("ok"));
    Screen paused = console.open("/schedules");
    assertThat(paused.text()).contains("None while paused");
    assertThat(paused.press("Run now").notice()).contains("The schedule is paused");
  }

  @Test
  void runNow_isRefusedBeforeTheScheduleStarts() {
    var monthly = Schedule.monthly(1, LocalTime.NOON, "UTC", CHARGE.request("trial", ""));
    console.queue().schedule(monthly.startingAt(Instant.now().plus(Duration.ofDays(70))));

    Screen refused = console.open("/schedules").press("Run now");

    assertThat(refused.html()).doesNotContain("id=\"confirmation\"");
    assertThat(refused.notice()).contains("start").doesNotContain("already run");
  }

  @Test
  void conflicts_sayWhatToDo() {
    console.chargedTwice("order-1");
    console.chargedTwice("order-2");
    console.reportStrangers(Stream.of("ch_stranger"));
    Screen problems = console.open("/attention");

    assertThat(problems.text())
        .containsSubsequence("Conflicts without a job", "Look up the operation at the provider");
    Screen preview = problems.press("Acknowledge all 2");
    assertThat(preview.notice()).contains("twice", "refund");
    assertThat(preview.text())
        .contains("second_order-1", "second_order-2", "I have read the warning");
  }

  @Test
  void limit_saysWhatItDropsOrRaises() {
    var limit = Limit.concurrency(2).andRate(600, Duration.ofMinutes(1));
    var contract = CHARGE.provider(Provider.named("bank").limit(limit));
    console.queue().enqueueAndCommit(contract.request("order-1", ""));
    console.runDue(contract, Outcome.applied("ok"));
    Screen page = console.open("/providers").keep();

    assertThat(
            page.press("Set limit", "jobs", "provider:bank", "concurrency", "0", "rate", "0")
                .text())
        .contains("removes all limits", "Current limit 2 concurrent, 600 per minute")
        .doesNotContain("raises");
    assertThat(
            page.press(
                    "Set limit",
                    "jobs",
                    "provider:bank",
                    "concurrency",
                    "2",
                    "rate",
                    "300",
                    "seconds",
                    "1")
                .text())
        .contains("raises the rate from 600 per minute to 300 per second")
        .doesNotContain("removes");
  }

  @Test
  void providers_showEveryPauseThatHoldsTheirJobs() {
    var contract = CHARGE.provider(Provider.named("bank"));
    console.queue().enqueueAndCommit(contract.request("order-1", ""));
    console.runDue(contract, Outcome.applied("ok"));
    operator.flow().pause(FlowTarget.ofContract(CHARGE.name()), AUDIT);
    assertThat(console.open("/providers").text())
        .containsIgnoringCase("bank charge-card paused")
        .doesNotContain("active");

    operator.flow().pause(FlowTarget.all(), AUDIT);
    Screen preview = console.open("/providers").press("Resume");
    assertThat(preview.notice()).contains("do not start yet", "Still paused: All jobs");
    assertThat(preview.confirm().notice()).contains("Resumed. Still paused: All jobs.");
  }

  @Test
  void jobTypeThatOnlyAWorkerKnows_canBePaused() {
    console.registerWorker("shop", Duration.ZERO);
    Screen page = console.open("/providers");

    assertThat(page.html()).contains("value=\"contract:send-invoice\"");
    assertThat(page.press("Pause", "jobs", "contract:send-invoice").confirm().notice())
        .startsWith("Paused.");
  }

  @Test
  void lostWorker_hasAnIdButNoButton_andLeavesTheProblems() {
    console.registerWorker("just-lost", Duration.ofMinutes(30));
    console.registerWorker("long-lost", Duration.ofHours(2));

    assertThat(console.open("/workers").text())
        .contains(operator.workers().list().get(0).workerId().toString(), "long-lost")
        .doesNotContain("Drain");
    assertThat(console.open("/attention").text()).contains("just-lost").doesNotContain("long-lost");
  }

  @Test
  void recovery_showsEachStepThatTheCliPrints() {
    String job = "/work/" + console.queue().enqueueAndCommit(CHARGE.request("payout", "")).workId();
    console.sql("UPDATE durable.server SET timeline = 0");
    for (String path : List.of("/", "/attention", "/store")) {
      assertThat(console.open("vera", path).text())
          .contains("has not been recorded yet")
          .doesNotContain("Check that the application is up");
    }

    console.rotateEpoch();
    assertThat(console.open(job).text())
        .contains("Release all such jobs", "will suspend it")
        .doesNotContain("No decision is needed", "free worker");
    assertThat(console.open("vera", "/store").html())
        .contains(
            "What still waits",
            operator.failovers().list().get(0).reportFrom().orElseThrow().toString())
        .doesNotContain("Nothing was lost</strong>");

    Screen store = console.open("/store");
    while (store.text().contains("Review failover")) {
      store = store.press("Preview", "loss", "possible").confirm();
      assertThat(store.notice()).startsWith("Failover acknowledged.");
    }
    assertThat(store.text())
        .contains("Repeat the releases", "refund it", "Repeat the lost erasures");
  }
}
