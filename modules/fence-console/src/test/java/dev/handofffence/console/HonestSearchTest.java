package dev.handofffence.console;

import static dev.handofffence.console.ConsoleFixture.BASE;
import static dev.handofffence.console.ConsoleFixture.CHARGE;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Page;
import dev.handofffence.Outcome;
import java.net.http.HttpResponse;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A search ignores no match silently, and its text stays with those who may read it. */
class HonestSearchTest {

  private static final String ALICE = "alice@example.com";

  @AutoClose private final ConsoleFixture console = new ConsoleFixture();

  @ParameterizedTest
  @CsvSource({
    "state, failed",
    "state, needs_decision",
    "effect, no",
    "code, card_declined",
    "attention, yes",
    "contract, other"
  })
  void filterThatHidesAMatch_isPointedOut(String filter, String value) {
    console.failedJob("order-4711");
    console.run("order-4711-again", "", Outcome.applied("ok"));

    String page = search("olga", Map.of("q", "order-4711", filter, value)).body();

    assertThat(page).contains("Only jobs that pass the filters").doesNotContain("order-4711-again");
    String all =
        Pattern.compile(BASE + "([^\"]*)\">Search all jobs")
            .matcher(page)
            .results()
            .findAny()
            .orElseThrow()
            .group(1);
    assertThat(console.get("olga", all).body()).contains("2 jobs match", "order-4711-again");
  }

  @Test
  void filterThatHidesNothing_opensTheJob() {
    var job = console.failedJob("order-4711");

    assertThat(search("olga", Map.of("q", "order-4711", "state", "failed")).uri().getPath())
        .endsWith(job.toString());
  }

  @Test
  void labelWithItsName_isFound() {
    console.queue().enqueueAndCommit(CHARGE.request("order-1", "").label("customer", ALICE));
    console.queue().enqueueAndCommit(CHARGE.request("order-2", "").label("seller", ALICE));

    assertThat(search("olga", Map.of("q", "customer=" + ALICE)).body())
        .contains("order-1")
        .doesNotContain("order-2");
  }

  @ParameterizedTest
  @CsvSource({"/search, q", "/search, label", "/schedule-search, search"})
  void linkOfASearch_revealsNothingToAViewer(String form, String field) {
    String link =
        console
            .post("olga", form, Map.of(field, ALICE))
            .headers()
            .firstValue("Location")
            .orElseThrow()
            .substring(BASE.length());

    assertThat(console.get("olga", link).body()).contains(ALICE);
    assertThat(console.get("vera", link).statusCode()).isEqualTo(403);
    assertThat(console.get("vera", link).body()).doesNotContain(ALICE);
  }

  @ParameterizedTest
  @CsvSource({"/search, q", "/search, ref", "/search, code", "/schedule-search, search"})
  void hugeText_isRefused(String form, String field) {
    HttpResponse<String> response = console.post("olga", form, Map.of(field, "x".repeat(100_000)));

    assertThat(response.statusCode()).isEqualTo(400);
    assertThat(response.body()).contains("The search is too long");
  }

  @Test
  void longestKey_canBeSearchedFor() {
    String key = "語".repeat(200);
    var job = console.failedJob(key);

    assertThat(search("olga", Map.of("q", key)).uri().getPath()).endsWith(job.toString());
  }

  @Test
  @Tag("slow")
  void onAPhone_theFirstScreenShowsAJob() {
    console.failedJob("order-1");
    var page = console.open("/work?state=failed").page();
    var desktop = page.viewportSize();
    try {
      page.setViewportSize(375, 667);
      page.screenshot(
          new Page.ScreenshotOptions().setPath(PageChecks.SCREENSHOTS.resolve("phone.png")));
      var row = page.locator("tbody tr").first().boundingBox();
      assertThat(row.y + row.height).isLessThan(667);
    } finally {
      page.setViewportSize(desktop.width, desktop.height);
    }
  }

  private HttpResponse<String> search(String user, Map<String, String> fields) {
    return console.follow(user, console.post(user, SearchPage.FORM, fields));
  }
}
