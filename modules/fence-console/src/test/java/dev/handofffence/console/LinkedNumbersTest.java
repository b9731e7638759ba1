package dev.handofffence.console;

import static dev.handofffence.console.ConsoleFixture.CHARGE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.LookupDelay;
import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkState;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Every number that is a link is the size of the list behind it. */
class LinkedNumbersTest {

  private static final Pattern NUMBERED_LINK =
      Pattern.compile(
          "<a [^>]*href=\""
              + ConsoleFixture.BASE
              + "([^\"]*)\"[^>]*>(?:<b>)?([\\d,]+)[^-\\d].*?a>");
  private static final Pattern LEAD =
      Pattern.compile(
          "<h2>(\\d+) jobs? needs? attention</h2><a href=\"" + ConsoleFixture.BASE + "([^\"]*)\"");
  private static final Pattern ROW = Pattern.compile("<th scope=\"row\">");
  private static final Pattern NEXT =
      Pattern.compile("href=\"" + ConsoleFixture.BASE + "([^\"]*)\">Next page");

  private static final WorkContract<String, String> PAYOUT =
      contract("payout", ProviderSafety.RECONCILE_BEFORE_RETRY);
  private static final WorkContract<String, String> MAIL =
      contract("mail", ProviderSafety.MANUAL_RESOLUTION);
  private static final AuditInfo AUDIT = AuditInfo.reason("test");

  @AutoClose private final ConsoleFixture console = new ConsoleFixture();

  private static WorkContract<String, String> contract(String name, ProviderSafety safety) {
    return WorkContract.of(name, String.class, String.class, safety);
  }

  @Test
  void everyNumber_isTheSizeOfItsList() {
    fillStore();

    Map<String, Integer> sizes = new HashMap<>();
    TreeSet<String> checked = new TreeSet<>();
    for (String page :
        List.of(
            "/",
            "/?period=day",
            "/?contract=payout",
            "/?contract=mail",
            "/attention",
            "/contracts",
            "/providers")) {
      String html = console.html(page);
      for (MatchResult link : NUMBERED_LINK.matcher(html).results().toList()) {
        assertThat(sizes.computeIfAbsent(link.group(1), this::size))
            .as("%s on %s", link.group(), page)
            .isEqualTo(Integer.parseInt(link.group(2).replace(",", "")));
        checked.add(link.group().replaceAll("<[^>]*>", ""));
      }
      LEAD.matcher(html)
          .results()
          .forEach(lead ->
              assertThat(size(lead.group(2)))
                  .as(lead.group())
                  .isEqualTo(Integer.parseInt(lead.group(1))));
    }
    assertThat(checked)
        .contains(
            "7 Failed, last hour",
            "9 Failed, last day",
            "30 Queued",
            "3 jobs are retrying",
            "4 jobs are checking",
            "2 failing calls",
            "1 failing call");
  }

  @Test
  void longList_statesItsTotal_andEndsWithoutAnEmptyPage() {
    console.queue().enqueueAndCommit(MAIL.request("older", "").delay(Duration.ofDays(1)));
    for (int i = 0; i < 50; i++) {
      console.queue().enqueueAndCommit(CHARGE.request("order-" + i, ""));
    }

    String first = console.html("/work?state=queued");
    String second =
        console.html(
            NEXT.matcher(first).results().findAny().orElseThrow().group(1).replace("&amp;", "&"));

    assertThat(List.of(first, second))
        .allSatisfy(page -> assertThat(page).contains("50 jobs match"));
    assertThat(ROW.matcher(second).results()).hasSize(25);
    assertThat(second).doesNotContain("Next page");
  }

  private void fillStore() {
    console.runMany(CHARGE, "yesterday-", 2, WorkExit.failedWithoutEffect("card_declined"));
    console.advanceHours(3);
    // Some jobs fail twice, and others are retried with success.
    console.runMany(CHARGE, "twice-", 7, WorkExit.failedWithoutEffect("api_key_expired"));
    console.operator().retry(WorkFilter.byState(WorkState.FAILED).keyPrefix("twice-"), AUDIT);
    console.runDue(CHARGE, WorkExit.failedWithoutEffect("api_key_expired"));
    console.runMany(MAIL, "again-", 2, WorkExit.failedWithoutEffect("bounced"));
    console.operator().retry(WorkFilter.byState(WorkState.FAILED).contract("mail"), AUDIT);
    console.runDue(MAIL, Outcome.applied("ok"));
    console.runMany(MAIL, "accepted-", 1, Outcome.pending("m_1", Duration.ofDays(1)));
    for (int i = 0; i < 5; i++) {
      console.runMany(CHARGE, "lost-" + i, 1, WorkExit.ambiguous("timeout_" + i));
    }
    breakCallbacks(MAIL, "callback-1");
    breakCallbacks(contract("sms", ProviderSafety.MANUAL_RESOLUTION), "callback-2");
    for (int i = 0; i < 7; i++) {
      console.queue().enqueueAndCommit(PAYOUT.request("payout-" + i, ""));
    }
    Worker.builder(console.queue())
        .register(
            WorkDefinition.of(PAYOUT)
                .alwaysAuthorized()
                .send(job ->
                    job.key().compareTo("payout-3") < 0
                        ? WorkExit.retryBeforeEffect("http_503")
                        : WorkExit.ambiguous("timeout"))
                .reconcile(
                    LookupDelay.atMost(Duration.ofHours(1)),
                    (job, cancellation) -> Outcome.applied("ok")))
        .runOnce(7, Duration.ofMinutes(5));
    console.sql(
        "UPDATE durable.dispatch SET due_at = now() + interval '1 hour' WHERE state = 'ready'");
    for (int i = 0; i < 30; i++) {
      console.queue().scope("shop-" + i % 2).enqueueAndCommit(PAYOUT.request("queued-" + i, ""));
    }
    console.queue().enqueueAndCommit(MAIL.request("later", "").delay(Duration.ofDays(1)));
    console.queue().enqueueAndCommit(MAIL.request("canceled", ""));
    console.operator().cancel(WorkFilter.byKey("canceled").scope("default"), AUDIT);
  }

  private void breakCallbacks(WorkContract<String, String> contract, String key) {
    console.queue().enqueueAndCommit(contract.request(key, ""));
    Worker.builder(console.queue())
        .register(
            WorkDefinition.of(contract)
                .alwaysAuthorized()
                .send(job -> Outcome.applied("ok"))
                .onCompletion((tx, job) -> {
                  throw new IllegalStateException("broken");
                }))
        .runOnce(1, Duration.ofMinutes(5));
  }

  /** Counts the rows of a list on all of its pages. */
  private int size(String href) {
    String html = console.html(href.replace("&amp;", "&"));
    return (int) ROW.matcher(html).results().count()
        + NEXT.matcher(html).results().findAny().map(next -> size(next.group(1))).orElse(0);
  }
}
