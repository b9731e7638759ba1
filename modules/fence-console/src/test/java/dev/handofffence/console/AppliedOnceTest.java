package dev.handofffence.console;

import static dev.handofffence.console.ConsoleFixture.CHARGE;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import dev.handofffence.Evidence;
import dev.handofffence.Limit;
import dev.handofffence.LookupDelay;
import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.Schedule;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkState;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FlowAdmin;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.ScheduleAdmin;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.worker.Worker;
import java.net.URI;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that every form is bound to its preview, is applied once, and repeats its first result. */
@Tag("slow")
class AppliedOnceTest {

  private static final AuditInfo AUDIT = AuditInfo.reason("a colleague").actor("bert");
  private static final FlowTarget PROVIDER = FlowTarget.ofProvider(CHARGE.name());

  @AutoClose private final ConsoleFixture console = new ConsoleFixture();
  private final WorkOperator operator = console.operator();
  private final Set<Class<?>> submitted = new HashSet<>();

  @Test
  void retryAndCancel_areAppliedOnce_evenAfterSomebodyHasUndoneThem() {
    verifyJobForms();
  }

  private void verifyJobForms() {
    String job = "/work/" + console.failedJob("order-1");
    Runnable cancel = () -> operator.cancel(WorkFilter.byKey("order-1"), AUDIT);
    Runnable retry = () -> operator.retry(WorkFilter.byKey("order-1").includingCanceled(), AUDIT);
    verify(
        WorkPage.class,
        console.open(job).press("Preview", "action", "retry"),
        "Action applied.",
        cancel);
    retry.run();
    verify(
        WorkPage.class,
        console.open(job).press("Preview", "action", "cancel"),
        "Action applied.",
        retry);
    verify(
        BulkActionPage.class,
        console.open("/work").previewRows("action", "cancel"),
        "1 job changed.",
        retry);
    cancel.run();
  }

  /** A new kind of form fails this test until it is listed here. */
  @Test
  @Tag("nightly")
  void everyForm_isAppliedOnce_evenAfterSomebodyHasUndoneIt() {
    verifyJobForms();
    verify(
        ConflictSection.class,
        console.open("/work/" + console.chargedTwice("order-2")).press("Acknowledge"),
        "Conflict acknowledged.",
        () -> {});
    console.chargedTwice("order-3");
    console.chargedTwice("order-4");
    verify(
        ConflictsForm.class,
        console.open("/attention").press("Acknowledge all 2"),
        "2 conflicts acknowledged.",
        () -> console.chargedTwice("order-5"));
    console.reportStrangers(Stream.of("ch_stranger"));
    verify(
        ConflictsForm.class,
        console.open("/attention").press("Acknowledge"),
        "1 conflict acknowledged.",
        () -> {});

    Incident.create(console);
    verify(
        FailingCallsPage.class,
        console.open("/calls").press("Retry now"),
        "1 call is due now.",
        () -> {});
    verify(
        LookupForm.class,
        console.open("/work/" + checkingJob()).press("Look up now"),
        "1 lookup is due now.",
        () -> {});

    verifyProviderForms();
    verifyScheduleForms();
    verifyFileForm();

    console.registerWorker("shop", Duration.ZERO);
    UUID worker =
        UUID.fromString(
            console.query("SELECT worker_id FROM durable.worker WHERE display_name = 'shop'"));
    verify(
        WorkersPage.class,
        console.open("/workers").press("Drain shop"),
        "The request takes effect",
        () -> operator.workers().resume(worker, AUDIT));
    operator.workers().drain(worker, AUDIT);
    verify(
        WorkersPage.class,
        console.open("/workers").press("Resume shop"),
        "The request takes effect",
        () -> operator.workers().drain(worker, AUDIT));

    for (String loss : List.of("none", "possible")) {
      console.rotateEpoch();
      verify(
          FailoverSection.class,
          console.open("/store").press("Preview", "loss", loss),
          "Failover acknowledged.",
          () -> {});
    }

    assertThat(submitted)
        .containsExactlyInAnyOrderElementsOf(
            new ClassFileImporter()
                    .importPackagesOf(Submission.class)
                    .get(Submission.class)
                    .getAllSubclasses()
                    .stream()
                    .<Class<?>>map(JavaClass::reflect)
                    .toList());
  }

  private UUID checkingJob() {
    var ship =
        WorkContract.of("ship", String.class, String.class, ProviderSafety.RECONCILE_BEFORE_RETRY);
    UUID job = console.queue().enqueueAndCommit(ship.request("parcel", "")).workId();
    console.runDue(ship, Outcome.pending("sh_1", Duration.ofDays(3)));
    console.sql("INSERT INTO durable.reconciler VALUES ('ship', '5 minutes')");
    return job;
  }

  /** Between the clicks, the member goes into another file, which the old form must leave alone. */
  private void verifyFileForm() {
    var salary =
        WorkContract.of("salary", String.class, Void.class, ProviderSafety.RECONCILE_BEFORE_RETRY)
            .sendTimeLimit(Duration.ofMinutes(5));
    List<String> files = new CopyOnWriteArrayList<>();
    Runnable loseFile =
        () -> {
          console.sql(
              "UPDATE durable.dispatch SET due_at = now() WHERE work_id IN (SELECT work_id FROM durable.work WHERE contract_name = 'salary')");
          Worker.builder(console.queue())
              .register(
                  WorkDefinition.of(salary)
                      .alwaysAuthorized()
                      .sendBatch(
                          2,
                          Duration.ZERO,
                          (id, _) -> {
                            files.add(id);
                            return _ -> WorkExit.ambiguous("timeout");
                          })
                      .reconcile(LookupDelay.unbounded(), (_, _) -> Evidence.notFound()))
              .runOnce(1, Duration.ofMinutes(5));
        };
    console.queue().enqueueAndCommit(salary.request("anna", ""));
    loseFile.run();
    verify(
        FilePage.class,
        console.open("/files/" + files.getFirst()).press("The file never arrived"),
        "1 member was ruled out.",
        loseFile);
    assertThat(operator.files().find(files.get(1)).orElseThrow().isPossiblyLost()).isTrue();
  }

  private void verifyProviderForms() {
    FlowAdmin flow = operator.flow();
    String jobs = "provider:" + CHARGE.name();
    Runnable limit = () -> flow.overrideLimit(PROVIDER, Limit.concurrency(9), AUDIT);
    verify(
        FlowForm.class,
        providers().press("Pause", "jobs", jobs),
        "Paused.",
        () -> flow.resume(PROVIDER, AUDIT));
    flow.pause(PROVIDER, AUDIT);
    verify(
        FlowForm.class, providers().press("Resume"), "Resumed.", () -> flow.pause(PROVIDER, AUDIT));
    flow.resume(PROVIDER, AUDIT);
    verify(
        FlowForm.class,
        providers().press("Set limit", "jobs", jobs, "concurrency", "2"),
        "Limit set.",
        () -> flow.resetLimit(PROVIDER, AUDIT));
    limit.run();
    verify(
        FlowForm.class,
        providers().press("Remove override", "jobs", jobs),
        "Override removed.",
        limit);
  }

  private Screen providers() {
    return console.open("/providers");
  }

  private void verifyScheduleForms() {
    ScheduleAdmin schedules = operator.schedules();
    Runnable create =
        () ->
            console
                .queue()
                .schedule(Schedule.every(Duration.ofDays(7), CHARGE.request("weekly", "")));
    create.run();
    verify(
        ScheduleForm.class,
        console.open("/schedules").press("Run now"),
        "A worker will now enqueue",
        () -> console.runDue(CHARGE, Outcome.applied("ok")));
    verify(
        ScheduleForm.class,
        console.open("/schedules").press("Pause"),
        "The schedule weekly is paused.",
        () -> schedules.resume("default", "weekly", AUDIT));
    schedules.pause("default", "weekly", AUDIT);
    verify(
        ScheduleForm.class,
        console.open("/schedules").press("Resume"),
        "The schedule weekly is active",
        () -> schedules.pause("default", "weekly", AUDIT));
    verify(
        ScheduleForm.class,
        console.open("/schedules").press("Delete"),
        "The schedule weekly was deleted.",
        create);
  }

  /** Clicks twice at once, lets a colleague undo the change, and then reloads and goes back. */
  private void verify(Class<?> kind, Screen preview, String expected, Runnable undo) {
    submitted.add(kind);
    Screen.Form form = preview.confirmation();
    Supplier<Screen> firstClick = form.start();
    Screen result = form.send();
    String notice = result.notice();
    assertThat(notice).startsWith(expected);
    Screen first = firstClick.get();
    assertThat(first.notice()).isEqualTo(notice);
    first.page().close();

    undo.run();
    String before = commands();

    assertThat(result.reload().notice()).isEqualTo(notice);
    assertThat(result.back().confirmation().enter("reason", "typed anew").send().notice())
        .isEqualTo(notice);
    assertThat(commands()).as("the commands after repeating: " + expected).isEqualTo(before);
  }

  private String commands() {
    return console.query("SELECT count(*) FROM durable.operator_command");
  }

  @Test
  void changeSinceThePreview_leadsToANewPreview() {
    console.failedJob("order-1");
    Screen limit =
        providers().press("Set limit", "jobs", "provider:charge-card", "concurrency", "5").keep();
    operator.flow().overrideLimit(PROVIDER, Limit.concurrency(1), AUDIT);
    console.queue().schedule(Schedule.every(Duration.ofDays(7), CHARGE.request("weekly", "")));
    Screen run = console.open("/schedules").press("Run now").keep();
    operator.schedules().runNow("default", "weekly", AUDIT);
    console.runDue(CHARGE, Outcome.applied("ok"));
    operator.flow().pause(PROVIDER, AUDIT);
    Screen resume = providers().press("Resume");
    operator.flow().resume(PROVIDER, AUDIT);
    operator.flow().pause(PROVIDER, AuditInfo.reason("a new incident"));
    String before = commands();

    assertThat(List.of(limit.confirm(), run.confirm(), resume.confirm()))
        .allSatisfy(page -> assertThat(page.notice()).contains("preview is out of date"));
    assertThat(commands()).isEqualTo(before);
    assertThat(limit.confirm().confirm().notice()).startsWith("Limit set.");
  }

  @Test
  void nothingWasLost_isBoundToTheFailoverAndItsJobs() {
    console.failedJob("order-0");
    console.rotateEpoch();
    Screen preview = console.open("/store").press("Preview", "loss", "none");

    console.queue().enqueueAndCommit(CHARGE.request("payout", ""));
    console.runDue(CHARGE, Outcome.applied("ok"));
    Screen second = preview.confirm();
    assertThat(second.text()).contains("preview is out of date", "payout");

    operator.failovers().acknowledge(1, AUDIT);
    assertThat(second.confirm().notice()).contains("already acknowledged");
    assertThat(operator.failovers().list().get(0).isLossless()).isFalse();
  }

  @Test
  void cancellation_succeedsAlthoughTheJobsWereRetriedMeanwhile() {
    UUID job = console.run("order-1", "", WorkExit.retryBeforeEffect("http_503"));
    console.run("order-2", "", WorkExit.retryBeforeEffect("http_503"));
    Screen page = console.open("/work/" + job).keep();
    Screen list = console.open("/work?q=order-2*");

    failAgain();
    List<Screen> previews =
        List.of(page.press("Preview", "action", "cancel"), list.previewRows("action", "cancel"));
    failAgain();
    previews.forEach(Screen::confirm);

    assertThat(operator.list(WorkFilter.byState(WorkState.CANCELED), 10)).hasSize(2);
  }

  private void failAgain() {
    assertThat(operator.retry(WorkFilter.all(), AUDIT).changed()).isEqualTo(2);
    console.runDue(CHARGE, WorkExit.retryBeforeEffect("http_503"));
  }

  @Test
  void retryOfCalls_leavesOutThoseThatFailedAfterThePreview() {
    Incident.create(console);
    Screen preview = console.open("/calls").press("Retry now");
    console.queue().enqueueAndCommit(Incident.PAYOUT.request("payout-new", "paid"));
    Worker.builder(console.queue())
        .register(new Incident().definition())
        .runOnce(6, Duration.ofMinutes(5));
    assertThat(operator.failingCalls(WorkFilter.all(), 10)).hasSize(2);

    assertThat(preview.confirm().notice()).startsWith("1 call is due now.");
  }

  @Test
  void interruptedAction_saysHowFarItGot_andCanBeContinued() throws SQLException {
    console.insertSuspendedJobs(600);
    Screen.Form form =
        console
            .open("/work?state=needs_decision")
            .press("Preview all matches", "action", "cancel")
            .confirmation();
    Screen interrupted;
    try (Connection lock = lock("ORDER BY work_id")) {
      Supplier<Screen> request = form.start();
      console.awaitBlockedSession();
      console.sql(
          "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'");
      interrupted = request.get();
      lock.rollback();
    }

    assertThat(interrupted.notice()).contains("interrupted", "500 of 600 changes were made");
    assertThat(interrupted.confirm().notice()).startsWith("600 jobs changed.");
    assertThat(commands()).isEqualTo("600");
  }

  @Test
  void lockedJob_isNamed_andCostsTwoLockTimeouts() throws SQLException {
    console.insertSuspendedJobs(30);
    Screen preview =
        console.open("/work?state=needs_decision").press("Preview all matches", "action", "cancel");
    Set<String> waits = new HashSet<>();
    Screen result;
    try (Connection lock = lock("AND idempotency_key = 'suspended-7'")) {
      Supplier<Screen> request = preview.confirmation().start();
      AtomicBoolean isDone = new AtomicBoolean();
      var observer =
          CompletableFuture.runAsync(() ->
              ConsoleFixture.await(() -> {
                waits.add(
                    console.query(
                        "SELECT max(xact_start) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'"));
                return isDone.get();
              }));
      result = request.get();
      isDone.set(true);
      observer.join();
      lock.rollback();
    }

    assertThat(result.text())
        .contains("29 jobs changed. 1 job was left unchanged.", "Unchanged: suspended-7");
    assertThat(result.html()).contains("notice bad");
    assertThat(waits).filteredOn(Objects::nonNull).hasSize(2);
  }

  @Test
  void bulkActionOnTooManyJobs_namesItsLimit() {
    console.insertSuspendedJobs(12_600);

    assertThat(
            console
                .open("/work?state=needs_decision")
                .press("Preview all matches", "action", "cancel")
                .notice())
        .contains("12,600, of about 12,000 at most", "command line");
  }

  private Connection lock(String selection) throws SQLException {
    Connection connection = console.connect();
    connection.setAutoCommit(false);
    connection
        .createStatement()
        .execute(
            "SELECT FROM durable.work WHERE idempotency_key <> 'sample' "
                + selection
                + " LIMIT 1 FOR UPDATE");
    return connection;
  }

  @Test
  void result_cannotBeMadeUp_orShownToAnotherUser() {
    String job = "/work/" + console.failedJob("order-1");
    URI result = URI.create(console.open(job).press("Preview", "action", "retry").confirm().url());

    assertThat(console.open(job + "?" + result.getRawQuery()).notice())
        .startsWith("Action applied.");
    assertThat(console.open("anna", job + "?" + result.getRawQuery()).text())
        .doesNotContain("Action applied");
    assertThat(console.open(job + "?done=1").notice()).isEmpty();
  }
}
