package dev.handofffence.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.Page;
import dev.handofffence.Schedule;
import dev.handofffence.testing.Chromium;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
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
  void runNow_namesThePeriod_andIsRefusedOnceThatHasEnded() {
    console
        .queue()
        .schedule(
            Schedule.monthly(1, LocalTime.NOON, "UTC", ConsoleFixture.CHARGE.request("alice", "")));
    Map<String, String> form =
        ConsoleFixture.form(console.get("anna", "/schedules"), "/schedules\"><input");
    form.put("action", "run");

    var preview = console.post("anna", "/schedules", form);
    console.sql("UPDATE durable.schedule SET clock_offset = '32 days'");

    assertThat(preview.body())
        .contains("alice")
        .containsPattern("run of the period \\d{4}-\\d\\d,");
    assertThat(
            console
                .post("anna", "/schedules", ConsoleFixture.confirmation(preview, "test"))
                .statusCode())
        .isEqualTo(409);
    assertThat(console.query("SELECT run_requested_at FROM durable.schedule")).isNull();
  }

  @Test
  void runNow_isRefusedBeforeTheFirstPeriod() {
    console
        .queue()
        .schedule(
            Schedule.monthly(1, LocalTime.NOON, "UTC", ConsoleFixture.CHARGE.request("alice", ""))
                .startingAt(Instant.now().plus(Duration.ofDays(40))));
    Map<String, String> form =
        ConsoleFixture.form(console.get("anna", "/schedules"), "/schedules\"><input");
    form.put("action", "run");

    var preview = console.post("anna", "/schedules", form);

    assertThat(preview.body()).contains("may be a trial or already paid");
    assertThat(console.query("SELECT run_requested_at FROM durable.schedule")).isNull();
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
        ConsoleFixture.form(console.get("anna", "/schedules"), "/schedules\"><input");
    form.putAll(Map.of("action", action, "reason", "test"));
    return console.submit("anna", "/schedules", form).body();
  }
}
