package dev.handofffence.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Schedule;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class SchedulesPageTest {
  @AutoClose private final ConsoleFixture console = new ConsoleFixture();

  @Test
  void schedule_isListedPausedAndDeleted() {
    console
        .queue()
        .scope("shop")
        .schedule(
            Schedule.every("weekly", Duration.ofDays(7), ConsoleFixture.CHARGE, "secret-payload"));
    assertThat(console.get("vera", "/schedules").body())
        .contains("weekly", "every 7 days")
        .doesNotContain("secret-payload", "Delete");
    assertThat(console.get("vera", "/schedules?search=daily").body()).doesNotContain("weekly");

    assertThat(submit("pause")).contains(">paused<");
    assertThat(submit("resume")).contains(">active<");
    assertThat(submit("delete")).contains("No schedules found.");
  }

  private String submit(String action) {
    Map<String, String> form = ConsoleFixture.form(console.get("anna", "/schedules"));
    form.putAll(Map.of("schedule", "shop/weekly", "action", action, "reason", "test"));
    return console.post("anna", "/schedules", form).body();
  }
}
