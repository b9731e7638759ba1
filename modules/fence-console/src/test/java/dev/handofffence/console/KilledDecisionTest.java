package dev.handofffence.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.http.HttpResponse;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A decision about many Works, whose process is killed half-way. */
class KilledDecisionTest {

  private static final int WORKS = 10_000;
  private static final String SEARCH = "/work?state=suspended&code=contract_unavailable";

  private final ConsoleFixture scene = new ConsoleFixture();

  @AfterEach
  void close() {
    scene.close();
  }

  @Test
  void repeatedForm_goesOnWhereTheFirstStoppedAndDecidesOnceAboutEachWork()
      throws IOException, SQLException {
    scene.writeSuspended(WORKS);
    Map<String, String> form;
    try (ConsoleProcess first = ConsoleProcess.start(scene.operatorUrl());
        Connection other = scene.connect()) {
      form = confirmed(first);
      other.setAutoCommit(false);
      other
          .createStatement()
          .execute(
              "SELECT FROM durable.work ORDER BY work_id OFFSET "
                  + WORKS / 2
                  + " LIMIT 1 FOR UPDATE");
      CompletableFuture<?> request =
          CompletableFuture.runAsync(() -> scene.post(first.port(), "anna", "/work", form));
      scene.awaitLockedSession();

      first.kill();

      assertThat(request).failsWithin(Duration.ofMinutes(5));
      assertThat(commands()).isBetween(1, WORKS - 1);
      other.rollback();
    }

    try (ConsoleProcess second = ConsoleProcess.start(scene.operatorUrl())) {
      assertThat(scene.post(second.port(), "anna", "/work", form).body())
          .contains("10,000 Works changed")
          .doesNotContain("What stays as it is");
    }

    assertThat(commands()).isEqualTo(WORKS);
    assertThat(
            scene.ask(
                "SELECT count(*) || ' ' || count(DISTINCT work_id) FROM durable.work_event"
                    + " WHERE event = 'retry' AND actor = 'anna'"))
        .isEqualTo(WORKS + " " + WORKS);
    assertThat(scene.ask("SELECT count(*) FROM durable.dispatch WHERE state = 'ready'"))
        .isEqualTo(String.valueOf(WORKS));
  }

  /** Returns the form that the preview asks to send. */
  private Map<String, String> confirmed(ConsoleProcess console) {
    Map<String, String> choice = ConsoleFixture.form(scene.get(console.port(), "anna", SEARCH));
    choice.put("action", "run_now");
    choice.put("reason", "the new version can read them");
    HttpResponse<String> preview = scene.post(console.port(), "anna", "/work", choice);
    assertThat(preview.body()).contains("10,000 Works would change");
    return ConsoleFixture.form(preview);
  }

  /** Each Work has its own command in the store. */
  private int commands() {
    return Integer.parseInt(scene.ask("SELECT count(*) FROM durable.operator_command"));
  }
}
