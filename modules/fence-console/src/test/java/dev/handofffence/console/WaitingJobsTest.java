package dev.handofffence.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.CancellationToken;
import dev.handofffence.Evidence;
import dev.handofffence.LookupDelay;
import dev.handofffence.Provider;
import dev.handofffence.ProviderSafety;
import dev.handofffence.Work;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkReconciler;
import dev.handofffence.worker.RunResult;
import dev.handofffence.worker.Worker;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Verifies that the console explains why a job is waiting, and lets an operator resume or
 * reschedule it. The user "vera" can only view jobs, and "anna" can view and change them. The user
 * "olga" has the permissions of "anna" and can also read payloads and exception messages.
 */
class WaitingJobsTest {

  @AutoClose private final ConsoleFixture console = new ConsoleFixture();

  @Test
  void allJobs_arePausedOnlyIfChosen_andCanBeResumed() {
    enqueue(ConsoleFixture.CHARGE, "order-1");
    Map<String, String> form =
        ConsoleFixture.form(
            console.get("anna", "/providers"), "<form class=\"inline\" method=\"post\"");
    form.putAll(Map.of("action", "pause", "jobs", "scope", "reason", "incident"));
    assertThat(console.post("anna", "/providers", form).statusCode()).isEqualTo(400);

    form.put("jobs", "all");
    assertThat(console.post("anna", "/providers", form).body()).contains("All jobs", "1 job");
    assertThat(console.submit("anna", "/providers", form).body())
        .contains("<h2>All jobs</h2>")
        .doesNotContain(">active<");

    form =
        ConsoleFixture.form(
            console.get("anna", "/providers"), "<form class=\"inline\" method=\"post\"");
    form.putAll(Map.of("action", "resume", "reason", "over"));
    assertThat(console.submit("anna", "/providers", form).body()).contains("Resumed.", ">active<");
  }

  @Test
  void reschedule_movesOneJobOrAllMatches() {
    String page = enqueue(ConsoleFixture.CHARGE, "order-1");
    Map<String, String> form = ConsoleFixture.form(console.get("anna", page));
    form.putAll(Map.of("action", "reschedule", "reason", "customer asked", "runAt", "tomorrow"));
    assertThat(console.post("anna", page, form).body())
        .contains("enter the new start time", "value=\"reschedule\" required checked");
    form.put("runAt", "2999-01-31T09:00");
    assertThat(console.post("vera", page, form).statusCode()).isEqualTo(403);
    console.postAndConfirm("anna", page, form);
    assertThat(jobsDueAt("2999-01-31 09:00Z")).isEqualTo("1");
    assertThat(console.get("vera", page).body()).contains("Rescheduled", "anna: customer asked");

    enqueue(ConsoleFixture.CHARGE, "order-2");
    enqueue(ConsoleFixture.CHARGE, "order-3");
    form = ConsoleFixture.form(console.get("anna", "/work?contract=charge-card"));
    form.putAll(Map.of("action", "reschedule", "reason", "maintenance"));
    assertThat(console.post("anna", "/work", form).statusCode()).isEqualTo(400);
    form.put("runAt", "2998-01-01T00:00");
    var preview = console.post("anna", "/work", form);
    assertThat(preview.body()).contains("2 jobs would change", "New start time");
    console.post("anna", "/work", ConsoleFixture.confirmation(preview, "maintenance"));
    assertThat(jobsDueAt("2998-01-01 00:00Z")).isEqualTo("2");
  }

  @Test
  void blockedJob_andItsBlocker_linkToEachOther() {
    List<String> pages =
        Stream.of("debit-1", "payout-1")
            .map(key -> ConsoleFixture.CHARGE.request(key, "").orderingKey("account-7"))
            .map(request -> WorkPage.PATH + console.queue().enqueueAndCommit(request).workId())
            .toList();
    run(ConsoleFixture.CHARGE);
    console.sql("UPDATE durable.dispatch SET due_at = now() - interval '1 hour' WHERE blocked");

    assertThat(console.get("vera", pages.get(0)).body()).contains("account-7", pages.get(1));
    assertThat(console.get("vera", pages.get(1)).body())
        .contains("Blocked by debit-1", pages.get(0));
    assertThat(console.get("vera", "/work?state=blocked").body())
        .contains("payout-1", "Blocked by debit-1");
    assertThat(console.get("vera", "/attention").body())
        .contains("state=blocked")
        .doesNotContain("Overdue");
  }

  @Test
  void openCircuit_isExplained_andClosedByResume() {
    var contract =
        ConsoleFixture.CHARGE.provider(
            Provider.named("stripe").circuitBreaker(1, Duration.ofMinutes(15)));
    enqueue(contract, "order-1");
    run(contract);
    String waiting = enqueue(contract, "order-2");
    assertThat(run(contract).claimed()).isZero();

    for (String page : List.of(waiting, "/work?contract=charge-card", "/providers", "/attention")) {
      assertThat(console.get("vera", page).body())
          .as(page)
          .containsIgnoringCase("circuit breaker is open");
    }

    Map<String, String> form =
        ConsoleFixture.form(console.get("anna", "/providers"), "<form class=\"inline\"");
    form.putAll(Map.of("action", "resume", "reason", "recovered"));
    console.postAndConfirm("anna", "/providers", form);
    assertThat(run(contract).claimed()).isOne();
  }

  @Test
  void failingReconciler_isShownAndRetried() {
    var contract =
        WorkContract.of(
            "payout", String.class, String.class, ProviderSafety.RECONCILE_BEFORE_RETRY);
    String job = enqueue(contract, "payout-1");
    run(contract);
    console.sql("UPDATE durable.dispatch SET reconcile_at = now()");
    run(contract);
    console.sql("UPDATE durable.dispatch SET reconcile_at = now() + interval '1 day'");

    assertThat(console.get("vera", "/attention").body()).contains("Reconciler", "/calls?");
    for (String page : List.of(job, "/calls")) {
      assertThat(console.get("vera", page).body())
          .contains("payout-1", "Reconciler", "IOException")
          .doesNotContain("lookup is down");
    }
    assertThat(console.get("olga", job).body()).contains("lookup is down");

    Map<String, String> form =
        ConsoleFixture.form(
            console.get("anna", "/calls"), "<form class=\"inline\" method=\"post\"");
    form.put("reason", "fixed");
    assertThat(console.submit("anna", "/calls", form).body()).contains("1 call is due now");
    assertThat(console.query("SELECT reconcile_at <= now() FROM durable.dispatch")).isEqualTo("t");
  }

  /** Simulates a provider outage: every attempt is ambiguous, and the reconciler always throws. */
  private record Outage(WorkContract<String, String> contract)
      implements WorkExecutor<String, String>, WorkReconciler<String, String> {
    @Override
    public WorkExit<String> execute(WorkContext<String, String> work) {
      return work.handOff(tx -> true).thenSend(key -> WorkExit.ambiguous("timeout"));
    }

    @Override
    public Evidence<String> reconcile(Work<String, String> work, CancellationToken cancellation)
        throws IOException {
      throw new IOException("lookup is down");
    }

    WorkDefinition<String, String> definition() {
      var definition = WorkDefinition.of(contract).execute(this);
      return contract.providerSafety() == ProviderSafety.MANUAL_RESOLUTION
          ? definition
          : definition.reconcile(LookupDelay.atMost(Duration.ofMinutes(5)), this);
    }
  }

  private RunResult run(WorkContract<String, String> contract) {
    return Worker.builder(console.queue())
        .register(new Outage(contract).definition())
        .runOnce(10, Duration.ofMinutes(5));
  }

  /** Enqueues a job and returns the URL path of its page. */
  private String enqueue(WorkContract<String, String> contract, String key) {
    return WorkPage.PATH + console.queue().enqueueAndCommit(contract.request(key, "")).workId();
  }

  private String jobsDueAt(String time) {
    return console.query("SELECT count(*) FROM durable.dispatch WHERE due_at = '" + time + "'");
  }
}
