package dev.handofffence.console;

import static dev.handofffence.console.ConsoleFixture.BASE;
import static dev.handofffence.console.ConsoleFixture.CHARGE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Limit;
import dev.handofffence.Outcome;
import dev.handofffence.Provider;
import dev.handofffence.Schedule;
import dev.handofffence.WorkDefinition;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.ProviderView;
import dev.handofffence.worker.Worker;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.LocalTime;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A preview says what will happen, and a result what has happened. */
class WhatHappenedTest {

  private static final AuditInfo AUDIT = AuditInfo.reason("test");
  private static final String ACTIONS = "<form class=\"actions\"";
  private static final String SCHEDULE_FORM = "/schedules\"><input";
  private static final String PROVIDER_FORM = "action=\"" + BASE + "/providers\"";

  @AutoClose private final ConsoleFixture console = new ConsoleFixture();

  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, true", "false, false"})
  void cancellation_saysWhetherItCameTooLate(boolean isBulk, boolean isLate) {
    var id = console.queue().enqueueAndCommit(CHARGE.request("order-1", "")).workId();
    String path = isBulk ? "/work" : "/work/" + id;
    HttpResponse<String> preview =
        preview(isBulk ? "/work?state=queued" : path, path, ACTIONS, Map.of("action", "cancel"));
    if (isLate) {
      console.runDue(CHARGE, Outcome.pending("ch_1", Duration.ofDays(1)));
    }

    // A second click shows the same.
    for (String page : List.of(confirm(path, preview), confirm(path, preview))) {
      assertThat(page.contains("came too late. 1 job may already have been sent"))
          .isEqualTo(isLate);
      assertThat(page.contains("notice good")).isEqualTo(!isLate);
    }
  }

  @Test
  void rescheduleFarIntoTheFuture_isPointedOut() {
    String path =
        "/work/" + console.queue().enqueueAndCommit(CHARGE.request("order-1", "")).workId();

    assertThat(
            preview(
                    path,
                    path,
                    ACTIONS,
                    Map.of("action", "reschedule", "runAt", "2207-01-01T09:00"))
                .body())
        .containsPattern("The new time is \\d+ years from now");
  }

  @Test
  void drain_namesTheJobTypesThatItStops() {
    console.registerWorker("payments", Duration.ZERO, "charge-card,send-invoice");
    console.registerWorker("mail", Duration.ZERO, "send-invoice");

    assertThat(drain("payments")).contains("This stops all jobs of charge-card.");
    assertThat(drain("mail")).contains("Preview: Drain").doesNotContain("This stops");
  }

  private String drain(String name) {
    String id =
        console.query("SELECT worker_id FROM durable.worker WHERE display_name = '" + name + "'");
    // The form of a row follows the ID in its first cell.
    return preview("/workers", "/workers", id, Map.of("action", "drain")).body();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void skippedPeriodThatWasRun_isNoLongerCalledSkipped(int periods) {
    console
        .queue()
        .schedule(Schedule.daily(LocalTime.MIDNIGHT, "UTC", CHARGE.request("alice", "")));
    console.operator().schedules().pause("default", "alice", AUDIT);
    moveSchedules(periods);
    console.runDue(CHARGE, Outcome.applied("ok"));
    console.operator().schedules().resume("default", "alice", AUDIT);
    assertThat(console.html("/schedules")).contains("were skipped", "\"Skipped\">" + periods);

    console.operator().schedules().runNow("default", "alice", AUDIT);
    console.runDue(CHARGE, Outcome.applied("ok"));

    String page = console.html("/schedules");
    assertThat(page).contains("was enqueued late", "\"Skipped\">" + (periods - 1));
    assertThat(page.contains("were skipped")).as("the earlier period").isEqualTo(periods > 1);
  }

  private void moveSchedules(int days) {
    console.sql(
        "UPDATE durable.schedule SET clock_offset = '%d hours', due_at = now()"
            .formatted(24 * days));
  }

  @Test
  void scheduleThatMovesWhilePaging_isListedOnce() {
    for (int i = 0; i < 101; i++) {
      console
          .queue()
          .schedule(Schedule.every(Duration.ofDays(1 + i), CHARGE.request("plan-" + i + "-x", "")));
    }
    String first = console.html("/schedules");
    console.sql(
        "UPDATE durable.schedule SET next_at = next_at + interval '1 year' WHERE name = 'plan-0-x'");
    String next =
        Pattern.compile(BASE + "([^\"]*)\">Next page")
            .matcher(first)
            .results()
            .findAny()
            .orElseThrow()
            .group(1);

    assertThat(
            Pattern.compile("plan-\\d+-x")
                .matcher(first + console.html(next))
                .results()
                .map(found -> found.group()))
        .hasSize(101)
        .doesNotHaveDuplicates();
  }

  @Test
  void schedules_adviseOnlyWhatCanHelp() {
    console.queue().schedule(Schedule.every(Duration.ofDays(7), CHARGE.request("alice", "")));
    assertThat(console.html("/schedules?search=Alice")).contains("Uppercase and lowercase");

    console.operator().schedules().pause("default", "alice", AUDIT);
    var next = console.operator().schedules().list("", 1).getFirst().nextRunAt();
    assertThat(
            preview("/schedules", "/schedules", SCHEDULE_FORM, Map.of("action", "resume")).body())
        .contains(Labels.timestamp(next).toString());

    console.operator().schedules().resume("default", "alice", AUDIT);
    assertThat(console.html("/")).doesNotContain("A schedule is");
    moveSchedules(8);
    assertThat(console.html("/schedules"))
        .contains("overdue", "Check that a worker")
        .doesNotContain("Delete");
    assertThat(console.html("/"))
        .contains("A schedule is overdue")
        .doesNotContain("No job needs attention");
  }

  @ParameterizedTest
  @CsvSource({
    // scope, concurrency, rate, seconds, the new limit
    "'', 2, '', '', '2 concurrent, 10 per 1 minute'",
    "'', '', 5, 1, '8 concurrent, 5 per 1 second'",
    "'', 0, 0, '', unlimited",
    "default, 1, '', '', '1 concurrent, 3 per 1 minute'"
  })
  void limitForm_changesOnlyWhatItNames(
      String scope, String concurrency, String rate, String seconds, String expected) {
    FlowTarget bank = declareBank();
    FlowTarget target = scope.isEmpty() ? bank : bank.inScope(scope);
    Map<String, String> fields =
        Map.of(
            "action",
            "limit",
            "jobs",
            "provider:bank",
            "scope",
            scope,
            "concurrency",
            concurrency,
            "rate",
            rate,
            "seconds",
            seconds);

    confirm("/providers", preview("/providers", "/providers", PROVIDER_FORM, fields));

    assertThat(console.operator().flow().providers())
        .filteredOn(ProviderView::isOverridden)
        .singleElement()
        .satisfies(
            view -> assertThat(view.target()).isEqualTo(target),
            view -> assertThat(view.limit()).hasToString(expected),
            view -> assertThat(view.waiting()).isEmpty());
  }

  @ParameterizedTest
  @ValueSource(strings = {"concurrency", "rate"})
  void limitForm_refusesToRemoveOnlyOneValue(String field) {
    declareBank();

    assertThat(
            preview(
                    "/providers",
                    "/providers",
                    PROVIDER_FORM,
                    Map.of("action", "limit", "jobs", "provider:bank", field, "0"))
                .body())
        .contains("cannot remove only one limit");
  }

  @Test
  void removingAnOverride_showsTheLimitThatReturns() {
    console.operator().flow().overrideLimit(declareBank(), Limit.concurrency(1), AUDIT);

    assertThat(
            preview(
                    "/providers",
                    "/providers",
                    PROVIDER_FORM,
                    Map.of("action", "reset", "jobs", "provider:bank"))
                .body())
        .contains("<dt>New limit</dt><dd>8 concurrent, 10 per minute");
    assertThat(console.html("/providers"))
        .contains("1 concurrent, 10 per minute (override)", ">active<");
  }

  private FlowTarget declareBank() {
    Duration minute = Duration.ofMinutes(1);
    var contract =
        CHARGE.provider(
            Provider.named("bank")
                .limit(Limit.concurrency(8).andRate(10, minute))
                .limitPerScope(Limit.concurrency(4).andRate(3, minute)));
    console.queue().enqueueAndCommit(contract.request("later", "").delay(Duration.ofDays(1)));
    console.runDue(contract, Outcome.applied("ok"));
    return FlowTarget.ofProvider("bank");
  }

  @Test
  void copy_isNotCalledActive_andItsPauseOutlastsTheAcknowledgment() {
    console.failedJob("order-1");
    console.sql("UPDATE durable.server SET table_oid = 1");
    assertThat(console.html("/providers"))
        .contains("has not been recorded yet")
        .doesNotContain(">active<");

    console.sql("SELECT durable.check_server()");
    String form = "action=\"" + BASE + "/failovers\"";
    assertThat(preview("/store", "/failovers", form, Map.of("loss", "none")).body())
        .contains("0 jobs would change")
        .doesNotContain("<table");
    assertThat(
            confirm(
                "/failovers", preview("/store", "/failovers", form, Map.of("loss", "possible"))))
        .containsSubsequence(
            "acknowledged. All jobs are still paused",
            "To finish failover",
            "All jobs are still paused");
    assertThat(
            preview("/providers", "/providers", PROVIDER_FORM, Map.of("action", "resume")).body())
        .contains("may be a copy. If its original still runs");

    console.operator().flow().resume(FlowTarget.all(), AUDIT);
    console.operator().flow().pause(FlowTarget.all(), AUDIT);
    assertThat(
            preview("/providers", "/providers", PROVIDER_FORM, Map.of("action", "resume")).body())
        .contains("Preview: Resume")
        .doesNotContain("may be a copy");
  }

  @Test
  void failingCallback_saysHowToReadItsException() {
    console.queue().enqueueAndCommit(CHARGE.request("order-1", ""));
    Worker.builder(console.queue())
        .register(
            WorkDefinition.of(CHARGE)
                .alwaysAuthorized()
                .send(job -> Outcome.applied("ok"))
                .onCompletion((tx, job) -> {
                  throw new IllegalStateException("broken");
                }))
        .runOnce(1, Duration.ofMinutes(5));

    assertThat(console.html("/calls")).contains("fence work errors", "--payloads");
  }

  private HttpResponse<String> preview(
      String page, String path, String marker, Map<String, String> input) {
    Map<String, String> form = ConsoleFixture.form(console.get("anna", page), marker);
    form.putAll(input);
    return console.post("anna", path, form);
  }

  private String confirm(String path, HttpResponse<String> preview) {
    return console
        .follow("anna", console.post("anna", path, ConsoleFixture.confirmation(preview, "test")))
        .body();
  }
}
