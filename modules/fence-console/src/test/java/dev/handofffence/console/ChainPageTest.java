package dev.handofffence.console;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Outcome;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests that the page of a declined job leads to the one that has paid. */
class ChainPageTest {
  private static final WorkContract<String, String> CARD =
      WorkContract.of("card", String.class, String.class, MANUAL_RESOLUTION);
  private static final String ANSWER = "Did the effect happen in this chain? <strong>%s</strong>";

  @AutoClose private final ConsoleFixture console = new ConsoleFixture();

  @Test
  void everyJobOfAChain_showsTheAnswerForAll() {
    console.queue().enqueueAndCommit(CARD.request("order-4711", "decline"));
    run();
    assertThat(page("order-4711")).doesNotContain("chain");

    String second = console.queue().replace(CARD, CARD.request("order-4711", "pay")).key().get();
    assertThat(page("order-4711")).contains(ANSWER.formatted("No"), second + " has not finished");

    run();
    assertThat(page("order-4711"))
        .containsSubsequence(
            ANSWER.formatted("Yes"),
            "It happened through " + second,
            "/work/" + job(second).workId(),
            "Did the effect happen through this job? <strong>No</strong>",
            "Replaced by another job")
        .doesNotContain("To try again");
    assertThat(page(second))
        .contains(ANSWER.formatted("Yes"), "/work/" + job("order-4711").workId());
  }

  private void run() {
    Worker.builder(console.queue())
        .register(
            WorkDefinition.of(CARD)
                .alwaysAuthorized()
                .send(job ->
                    job.payload().equals("pay") ? Outcome.applied("paid") : Outcome.rejected("no")))
        .runOnce(10, Duration.ofMinutes(2));
  }

  private Work<String, String> job(String key) {
    return console.queue().find(CARD, key).orElseThrow();
  }

  private String page(String key) {
    return console.get("anna", "/work/" + job(key).workId()).body();
  }
}
