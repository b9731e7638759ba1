package dev.handofffence.console;

import static dev.handofffence.console.ConsoleFixture.CHARGE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Outcome;
import dev.handofffence.Schedule;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkRequest;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.tools.WorkCount;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that searches and lists hide nothing that matches. */
@Tag("slow")
class HiddenRowsTest {

  private static final AuditInfo AUDIT = AuditInfo.reason("test");

  @AutoClose private final ConsoleFixture console = new ConsoleFixture();

  private Screen search(String text) {
    return console.open("/workers").press("Find", "q", text);
  }

  private void enqueue(WorkRequest<String, String> request) {
    console.queue().enqueueAndCommit(request);
  }

  @Test
  void search_showsEveryKindOfMatch_theExactOnesFirst_andEachOnce() {
    enqueue(CHARGE.request("order-101", "").label("order", "order-101"));
    console.runDue(CHARGE, Outcome.rejected("declined"));
    assertThat(search("order-101").text()).contains("Did the effect happen?");

    console.run("by-reference", "", Outcome.applied("ok", "order-101"));
    enqueue(CHARGE.request("order-101-again", "").label("order", "order-101"));
    IntStream.range(0, 30).forEach(i -> enqueue(CHARGE.request("order-101" + i, "")));

    Screen first = search("order-101");
    Screen second = first.click("Next page");
    assertThat(first.keys()).startsWith("order-101", "by-reference", "order-101-again");
    assertThat(first.keys()).as("the exact matches, and half a page of others").hasSize(3 + 12);
    assertThat(Stream.concat(first.keys().stream(), second.keys().stream()))
        .hasSize(33)
        .doesNotHaveDuplicates();
    assertThat(first.text()).doesNotContain("Preview all matches");
    assertThat(second.press("Preview all matches", "action", "cancel").notice())
        .contains("matches in several ways");
  }

  @Test
  void keyThatIsAlsoALabel_doesNotHideTheLabeledJob() {
    enqueue(CHARGE.request("order-1", "").label("customer", "jo@example.com"));
    console.runDue(CHARGE, Outcome.rejected("declined"));
    console.run("jo@example.com", "", Outcome.applied("ok"));

    assertThat(search("jo@example.com").keys()).containsExactly("jo@example.com", "order-1");
  }

  @Test
  void textThatIsNoKey_isStillSearched_andAMissHintsAtTheCase() {
    String reference = "r".repeat(230);
    console.run("a".repeat(30) + "1" + "b".repeat(30), "", Outcome.applied("ok", reference));

    Screen found = search(reference);
    assertThat(found.keys()).containsExactly("a".repeat(30) + "1" + "b".repeat(30));
    assertThat(found.page().locator(".job, .job a, .scroll").all())
        .as("no part of the key is cut off")
        .isNotEmpty()
        .allMatch(box -> (Boolean) box.evaluate("box => box.scrollWidth <= box.clientWidth"));
    assertThat(search("Alice@Example.com").notice()).contains("No jobs match", "lowercase");
  }

  @Test
  void linkWithACount_leadsToItsRows_behindManyNewerJobs() {
    enqueue(CHARGE.request("queued", ""));
    console
        .queue()
        .scope("acme")
        .enqueueAndCommit(CHARGE.request("later", "").delay(Duration.ofDays(9)));
    console.sql(
        """
        WITH sample AS (SELECT * FROM durable.work WHERE idempotency_key = 'later'),
        copies AS (
            INSERT INTO durable.work (scope_key, contract_key, work_id, fingerprint, contract_name, idempotency_key, payload)
            SELECT scope_key, contract_key, overlay(gen_random_uuid()::text PLACING 'ff' FROM 1)::uuid, fingerprint,
                contract_name, 'later-' || n, payload
            FROM sample, generate_series(1, 4500) AS n
            RETURNING *)
        INSERT INTO durable.dispatch (due_at, not_before, scope_key, contract_key, work_id)
        SELECT now() + interval '9 days', now() + interval '9 days', scope_key, contract_key, work_id FROM copies
        """);

    assertThat(console.open("/").click("1 Queued").keys()).containsExactly("queued");
  }

  @Test
  void linkOfAGroup_findsNoJobOfAnotherGroup() {
    console.run("with-code", "", WorkExit.retryBeforeEffect("http_503"));
    enqueue(CHARGE.request("stuck", ""));
    console.runDue(CHARGE, WorkExit.retryBeforeEffect("http_503"));
    console.sql(
        "UPDATE durable.dispatch SET lost_lease_count = 5 WHERE work_id = (SELECT work_id FROM durable.work WHERE idempotency_key = 'stuck')");
    enqueue(CHARGE.request("plain", ""));
    console.advanceTime(Duration.ofMinutes(10));

    List<WorkCount> groups = console.operator().tools().counts();
    List<String> found = new ArrayList<>();
    Pattern.compile("href=\"" + ConsoleFixture.BASE + "([^\"]*)\">1 job<")
        .matcher(console.open("/attention").html())
        .results()
        .map(link -> link.group(1).replace("&amp;", "&"))
        .distinct()
        .forEach(path -> found.addAll(console.open(path).keys()));

    assertThat(groups).hasSize(3);
    assertThat(found).containsExactlyInAnyOrder("with-code", "stuck", "plain");
    assertThat(console.open("/work?uncoded=yes").keys()).containsExactly("plain");
  }

  @Test
  void openConflict_showsWhereverItsJobDoes() {
    UUID job = console.chargedTwice("order-1");
    console.run("order-2", "", Outcome.applied("ok", "ch_2"));

    assertThat(console.open("/work").text())
        .containsOnlyOnce("open conflict")
        .contains("order-1 open conflict");
    Screen page = console.open("/work/" + job).press("Acknowledge").confirm();

    assertThat(page.text().replaceFirst("Outcomes.*", ""))
        .contains("first_order-1", "second_order-1");
    assertThat(console.open("/work").text()).doesNotContain("open conflict");
  }

  @Test
  void manyConflicts_hideNoOther_andAreCountedAndPaged() {
    console.chargedTwice("order-1");
    console.reportStrangers(Stream.of("old_stranger"));
    Screen early = console.open("/attention").keep();
    console.queue().reportOutcome(CHARGE, UUID.randomUUID(), "ch_lost", Outcome.applied("ok"));
    console.reportStrangers(IntStream.range(0, 1_005).mapToObj(i -> "checkout_" + i));

    Screen problems = console.open("/attention");
    assertThat(problems.text())
        .contains("second_order-1", "refund", "ch_lost", "Conflicts without a job 1,007")
        .contains("Acknowledge the newest 1,000");
    Screen page = problems.click("Show all 1,006");
    for (int i = 0; i < 10; i++) {
      page = page.click("Next page");
    }
    assertThat(page.text()).contains("old_stranger").doesNotContain("Next page");

    assertThat(early.press("Acknowledge").confirm().text())
        .contains("1 conflict acknowledged", "Conflicts without a job 1,006");
  }

  @Test
  void schedules_areFoundByExactName_partOfIt_label_andStatus_andArePaged() {
    Instant start = Instant.now().plus(Duration.ofDays(1));
    for (int i = 0; i < 105; i++) {
      schedule("subscription-13" + i, start);
    }
    schedule("subscription-13", start.plus(Duration.ofDays(9)));
    console.operator().schedules().pause("default", "subscription-1342", AUDIT);
    console.operator().schedules().runNow("default", "subscription-137", AUDIT);
    console.runDue(CHARGE, Outcome.applied("ok"));
    Screen all = console.open("/schedules").keep();

    assertThat(all.press("Filter", "search", "subscription-13").rows())
        .startsWith("subscription-13")
        .hasSize(100);
    assertThat(all.click("Next page").rows()).hasSize(6);
    assertThat(all.press("Filter", "search", "1399").rows()).containsExactly("subscription-1399");
    assertThat(all.press("Filter", "search", "", "status", "paused").rows())
        .containsExactly("subscription-1342");
    assertThat(all.press("Filter", "status", "", "search", "subscription-137@example.com").rows())
        .containsExactly("subscription-137");
    assertThat(console.open("anna", "/schedules?search=subscription-137@example.com").text())
        .contains("No schedules found");
  }

  private void schedule(String name, Instant start) {
    var request = CHARGE.request(name, "").label("customer", name + "@example.com");
    console.queue().schedule(Schedule.every(Duration.ofDays(30), request).startingAt(start));
  }

  @Test
  void failingCalls_haveANextPage() {
    IntStream.range(0, 103).forEach(i -> enqueue(Incident.PAYOUT.request("payout-" + i, "paid")));
    Worker.Builder worker = Worker.builder(console.queue()).register(new Incident().definition());
    ConsoleFixture.await(() -> {
      worker.runOnce(200, Duration.ofMinutes(5));
      return console.operator().failingCalls(WorkFilter.all(), 200).size() == 103;
    });

    Screen last = console.open("/attention").click("103 calls").click("Next page");

    assertThat(last.rows()).hasSize(3);
  }

  @Test
  void urls_holdNoSearchText() {
    var request = CHARGE.request("alice-order", "").label("customer", "alice@example.com");
    UUID job = console.queue().scope("alice-shop").enqueueAndCommit(request).workId();
    IntStream.range(0, 30).forEach(i -> enqueue(CHARGE.request("alice-" + i, "")));
    console.queue().schedule(Schedule.every(Duration.ofDays(7), CHARGE.request("alice-plan", "")));
    Screen byLabel = console.open("/work/" + job).click("customer: alice@example.com");
    Screen preview = byLabel.press("Preview all matches", "action", "cancel").keep();
    Screen schedules = console.open("/schedules").press("Filter", "search", "alice").keep();

    assertThat(byLabel.keys()).containsExactly("alice-order");
    for (Screen page :
        List.of(
            console.open("/work/" + job),
            byLabel,
            preview,
            preview.confirm(),
            search("alice-").click("Next page"),
            console.open("/work").press("Find", "scope", "alice-shop", "ref", "alice"),
            schedules,
            schedules.press("Pause").confirm())) {
      assertThat(page.status()).isEqualTo(200);
      assertThat(page.url()).doesNotContain("alice");
      assertThat(page.html())
          .doesNotContainPattern("(href|action)=\"[^\"]*alice")
          .doesNotContain("method=\"get\"");
    }
    assertThat(console.open("/work?s=cut-off").notice()).contains("Search again");
  }
}
