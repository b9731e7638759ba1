package dev.handofffence.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.Page;
import dev.handofffence.Schedule;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the console page for recurring schedules. The user vera has read-only access, and anna can
 * make changes.
 */
class SchedulesPageTest {
  @AutoClose private final ConsoleFixture console = new ConsoleFixture();

  @Test
  void schedule_isListedPausedAndDeleted() {
    console
        .queue()
        .scope("shop")
        .schedule(
            Schedule.every(
                Duration.ofDays(7), ConsoleFixture.CHARGE.request("weekly", "secret-payload")));
    assertThat(console.get("vera", "/schedules").body())
        .contains("weekly", "every 7 days")
        .doesNotContain("secret-payload", "Delete");
    assertThat(console.get("vera", "/schedules?search=daily").body()).doesNotContain("weekly");

    assertThat(submit("pause")).contains(">paused<");
    assertThat(submit("resume")).contains(">active<");
    assertThat(submit("run")).contains("will now enqueue a job");
    assertThat(submit("run")).contains("still waiting for a worker");
    console
        .queue()
        .scope("shop")
        .schedule(
            Schedule.every(Duration.ofDays(7), ConsoleFixture.CHARGE.request("weekly", ""))
                .startingAt(Instant.parse("2999-01-01T00:00:00Z")));
    assertThat(console.get("vera", "/schedules").body()).contains("DUR172", "2999-01-01");
    assertThat(submit("delete")).contains("No schedules found.");
  }

  @Test
  @Tag("slow")
  void page_isAccessible() {
    console
        .queue()
        .schedule(
            Schedule.every(
                Duration.ofDays(7), ConsoleFixture.CHARGE.request("weekly-invoices", "")));
    try (Chromium chromium = Chromium.start()) {
      Page page =
          chromium
              .open(
                  new Browser.NewContextOptions()
                      .setExtraHTTPHeaders(Map.of("X-User", "anna"))
                      .setBypassCSP(true))
              .newPage();
      page.navigate(console.url("/schedules"));
      PageChecks.verify(page, "schedules");
    }
  }

  private String submit(String action) {
    Map<String, String> form =
        ConsoleFixture.form(console.get("anna", "/schedules"), "method=\"post\"");
    form.putAll(Map.of("action", action, "reason", "test"));
    return console.postAndConfirm("anna", "/schedules", form).body();
  }
}
