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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Kills the console in the middle of a bulk command, and verifies that the command completes when
 * its confirmation form is submitted to a new console process.
 */
@Tag("nightly")
class KilledBulkActionTest {

  private static final int JOBS = 10_000;
  private static final String SEARCH = "/work?state=needs_decision&code=manual_resolution";

  private final ConsoleFixture fixture = new ConsoleFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void resubmittedForm_resumesAndChangesEachJobOnce() throws IOException, SQLException {
    fixture.insertSuspendedJobs(JOBS);
    Map<String, String> form;
    try (ConsoleProcess first = ConsoleProcess.start(fixture.operatorUrl());
        Connection lockHolder = fixture.connect()) {
      form = confirmationForm(first);
      // Lock half of the jobs, so that the command blocks before it has changed them all.
      // FOR UPDATE also locks the rows that OFFSET skips.
      lockHolder.setAutoCommit(false);
      lockHolder
          .createStatement()
          .execute(
              "SELECT FROM durable.work ORDER BY work_id OFFSET "
                  + JOBS / 2
                  + " LIMIT 1 FOR UPDATE");
      CompletableFuture<?> request =
          CompletableFuture.runAsync(() -> fixture.post(first.port(), "anna", "/work", form));
      fixture.awaitBlockedSession();

      first.kill();

      assertThat(request).failsWithin(Duration.ofMinutes(5));
      assertThat(commandCount()).isBetween(1, JOBS - 1);
      lockHolder.rollback();
    }

    try (ConsoleProcess second = ConsoleProcess.start(fixture.operatorUrl())) {
      String result =
          fixture
              .post(second.port(), "anna", "/work", form)
              .headers()
              .firstValue("Location")
              .orElseThrow();
      assertThat(
              fixture
                  .get(second.port(), "anna", result.substring(ConsoleFixture.BASE.length()))
                  .body())
          .contains("10,000 jobs changed")
          .doesNotContain("Refused jobs");
    }

    assertThat(commandCount()).isEqualTo(JOBS);
    assertThat(
            fixture.query(
                "SELECT count(*) || ' ' || count(DISTINCT work_id) FROM durable.work_event"
                    + " WHERE event = 'retry' AND actor = 'anna'"))
        .isEqualTo(JOBS + " " + JOBS);
    assertThat(fixture.query("SELECT count(*) FROM durable.dispatch WHERE state = 'ready'"))
        .isEqualTo(String.valueOf(JOBS));
  }

  /** Requests a preview of a bulk retry, and returns the form that confirms the retry. */
  private Map<String, String> confirmationForm(ConsoleProcess console) {
    Map<String, String> actionForm =
        ConsoleFixture.form(fixture.get(console.port(), "anna", SEARCH));
    actionForm.put("action", "retry");
    HttpResponse<String> preview = fixture.post(console.port(), "anna", "/work", actionForm);
    assertThat(preview.body()).contains("10,000 jobs would change");
    return ConsoleFixture.confirmation(preview, "the provider has none of these");
  }

  /**
   * Counts the rows in {@code operator_command}. A bulk command inserts one row for each job that
   * it changes.
   */
  private int commandCount() {
    return Integer.parseInt(fixture.query("SELECT count(*) FROM durable.operator_command"));
  }
}
