package dev.handofffence.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Amount;
import dev.handofffence.Evidence;
import dev.handofffence.LookupDelay;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the page of a file. */
class FilePageTest {
  private static final WorkContract<String, Void> PAYOUT =
      WorkContract.of("payout", String.class, Void.class, ProviderSafety.RECONCILE_BEFORE_RETRY)
          .sendTimeLimit(Duration.ofMinutes(5))
          .amount(_ -> Amount.ofMinorUnits(1050, "EUR"));

  private final List<String> files = new CopyOnWriteArrayList<>();

  @AutoClose private final ConsoleFixture console = new ConsoleFixture();

  @BeforeEach
  void loseFile() {
    WorkQueue queue = console.queue();
    List.of("anna", "bert").forEach(key -> queue.enqueueAndCommit(PAYOUT.request(key, "")));
    Worker.builder(queue)
        .register(
            WorkDefinition.of(PAYOUT)
                .authorize((_, _) -> true)
                .sendBatch(
                    200,
                    Duration.ZERO,
                    (id, _) -> {
                      files.add(id);
                      return _ -> WorkExit.ambiguous("timeout");
                    })
                .reconcile(LookupDelay.unbounded(), (_, _) -> Evidence.notFound()))
        .runOnce(2, Duration.ofMinutes(5));
  }

  @Test
  void job_leadsToItsFile_whichOnlyAnOperatorCanSettle() {
    String page = "/files/" + files.getFirst();
    UUID job = console.queue().find(PAYOUT, "bert").orElseThrow().workId();

    assertThat(console.get("vera", "/work/" + job).body()).contains(page + "\"");
    assertThat(console.get("vera", page).body())
        .contains("Unanswered", "bert")
        .doesNotContain("never arrived</button>");
    assertThat(console.get("anna", page).body()).contains("The file never arrived</button>");
    assertThat(console.get("anna", "/files/other").statusCode()).isEqualTo(404);
  }

  @Test
  void fileThatNeverArrived_isSettledAfterAPreview() {
    String page = "/files/" + files.getFirst();
    Map<String, String> form =
        ConsoleFixture.form(console.get("anna", page), "<form class=\"inline\" method=\"post\"");
    form.put("action", "rule_out");

    var preview = console.post("anna", page, form);
    assertThat(preview.body()).contains("paid twice", ">Send 2 jobs again</button>");
    var result =
        console.post(
            "anna", page, ConsoleFixture.confirmation(preview, "the bank has no such file"));

    assertThat(console.follow("anna", result).body())
        .contains("2 members were ruled out.", "Not sent");
    assertThat(console.queue().find(PAYOUT, "bert").orElseThrow().state())
        .isEqualTo(WorkState.READY);
  }
}
