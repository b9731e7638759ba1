package dev.handofffence.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LateCancellationTest {

  private static final WorkContract<String, String> CHARGE =
      WorkContract.of("charge", String.class, String.class, ProviderSafety.MANUAL_RESOLUTION);
  private static final String TOO_LATE = "came too late. 1 job may already have been sent";

  @AutoClose private final Shell shell = Shell.initialized();
  private final WorkQueue queue = WorkQueue.of(DSL.using(shell.dataSource(), SQLDialect.POSTGRES));

  @ParameterizedTest
  @ValueSource(strings = {"sent", "sent --json", "--all --yes"})
  void jobThatWasSent_isReported(String selection) {
    queue.enqueueAndCommit(CHARGE.request("sent", ""));
    send();
    queue.enqueueAndCommit(CHARGE.request("waiting", ""));

    assertThat(shell.fence(("work cancel --reason mistake " + selection).split(" ", -1)).out())
        .contains(TOO_LATE);
  }

  @Test
  void jobThatIsSentDuringThePrompt_isReported() {
    queue.enqueueAndCommit(CHARGE.request("sent", ""));

    Shell.Result result =
        Shell.run(
            shell.environment(),
            prompt -> {
              send();
              return "y";
            },
            "work cancel --state queued --reason mistake".split(" ", -1));

    assertThat(result.out()).contains(TOO_LATE);
  }

  @Test
  void timelyCancellation_isNotReported() {
    queue.enqueueAndCommit(CHARGE.request("waiting", ""));

    assertThat(shell.fence("work", "cancel", "waiting", "--reason", "mistake").out())
        .contains("1 changed")
        .doesNotContain("too late");
  }

  private void send() {
    Worker.builder(queue)
        .register(
            WorkDefinition.of(CHARGE)
                .alwaysAuthorized()
                .send(job -> Outcome.pending("ch_1", Duration.ofDays(1))))
        .runOnce(1, Duration.ofMinutes(5));
  }
}
