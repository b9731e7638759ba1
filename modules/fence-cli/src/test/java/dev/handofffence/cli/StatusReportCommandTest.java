package dev.handofffence.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.worker.Worker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code fence settlement apply --statuses}. */
class StatusReportCommandTest {
  private static final WorkContract<String, String> PAYOUT =
      WorkContract.of("payout", String.class, String.class, ProviderSafety.MANUAL_RESOLUTION);
  private static final String PERIOD = "--from 2d --to 1d";

  @AutoClose private final Shell shell = Shell.initialized();
  @TempDir Path folder;
  private WorkQueue queue;
  private Path report;

  @BeforeEach
  void send() throws IOException {
    queue = WorkQueue.of(DSL.using(shell.dataSource(), SQLDialect.POSTGRES));
    List.of("accepted", "unanswered", "paid")
        .forEach(key -> queue.enqueueAndCommit(PAYOUT.request(key, "")));
    Worker.builder(queue)
        .register(
            WorkDefinition.of(PAYOUT)
                .authorize((tx, job) -> true)
                .send(job ->
                    switch (job.key()) {
                      case "accepted" -> Outcome.accepted(Duration.ofDays(4));
                      case "paid" -> Outcome.applied("paid", "tx-0");
                      default -> WorkExit.ambiguous("timeout");
                    }))
        .runOnce(3, Duration.ofMinutes(5));
    report =
        Files.write(
            folder.resolve("statuses.csv"),
            List.of("status,reference,provider_key,code", line("accepted"), line("unanswered")));
  }

  @Test
  void rejectedFile_endsARequestOnlyIfItsReasonIsFinal() {
    assertThat(shell.fence("work", "show", "accepted").out())
        .containsIgnoringCase("pending")
        .containsIgnoringCase("accepted")
        .doesNotContainIgnoringCase("ambiguous");

    Shell.Result plain = apply("--statuses");
    assertThat(plain.exit()).isZero();
    assertThat(plain.out()).contains("Resolved: 0.", "Missing: 0.");
    assertThat(effect("accepted")).isEqualTo(Effect.UNKNOWN);
    assertThat(effect("unanswered")).isEqualTo(Effect.UNKNOWN);

    assertThat(apply("--statuses --final-reason closed").out()).contains("Resolved: 2.");
    assertThat(effect("accepted")).isEqualTo(Effect.NO);
    assertThat(effect("unanswered")).isEqualTo(Effect.NO);
  }

  @Test
  void optionsOfTheOtherKindOfReport_areRefused() {
    for (String options :
        List.of("--dry-run", "--from 2d", "--statuses " + PERIOD, "--statuses --release")) {
      assertThat(apply(options).exit()).as(options).isEqualTo(ExitCode.USAGE);
    }
    assertThat(effect("accepted")).isEqualTo(Effect.UNKNOWN);
  }

  private String line(String key) {
    return "rejected,file-1," + queue.find(PAYOUT, key).orElseThrow().providerKey() + ",closed";
  }

  private Shell.Result apply(String options) {
    String[] words = ("--contract payout --reason statuses --yes " + options).split(" ", -1);
    return shell.fence(
        Stream.concat(Stream.of("settlement", "apply", report.toString()), Stream.of(words))
            .toArray(String[]::new));
  }

  private Effect effect(String key) {
    return queue.find(PAYOUT, key).orElseThrow().effect();
  }
}
