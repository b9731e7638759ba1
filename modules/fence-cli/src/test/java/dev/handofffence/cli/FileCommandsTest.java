package dev.handofffence.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Amount;
import dev.handofffence.Evidence;
import dev.handofffence.LookupDelay;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code fence file}. */
class FileCommandsTest {
  private static final WorkContract<String, Void> PAYOUT =
      WorkContract.of("payout", String.class, Void.class, ProviderSafety.RECONCILE_BEFORE_RETRY)
          .sendTimeLimit(Duration.ofMinutes(5))
          .amount(_ -> Amount.ofMinorUnits(1050, "EUR"));

  private final List<String> files = new CopyOnWriteArrayList<>();

  @AutoClose private final Shell shell = Shell.initialized();

  @BeforeEach
  void loseFile() {
    WorkQueue queue = WorkQueue.of(DSL.using(shell.dataSource(), SQLDialect.POSTGRES));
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
  void job_leadsToItsFile_andItsNextStep() {
    String file = files.getFirst();

    assertThat(shell.fence("work", "show", "anna").out()).contains("in_file", file);
    assertThat(shell.fence("file", "show", file).out())
        .contains("21.00", "unanswered", "fence file rule-out " + file);
    assertThat(shell.fence("file", "show", file, "--json").out()).contains("\"members\" : 2");
    assertThat(shell.fence("file", "show", file, "--members").out())
        .contains("anna", "bert", "10.50");
  }

  @Test
  void ruleOut_changesNothingUntilItIsConfirmed() {
    String file = files.getFirst();

    Shell.Result unconfirmed = shell.fence("file", "rule-out", file, "--reason", "r");
    assertThat(unconfirmed.exit()).isEqualTo(ExitCode.USAGE);
    assertThat(unconfirmed.err()).contains("paid twice", "21.00");
    assertThat(shell.fence("file", "rule-out", file, "--reason", "r", "--dry-run").exit()).isZero();
    assertThat(shell.fence("file", "show", file).out()).contains("unanswered");

    assertThat(shell.fence("file", "rule-out", file, "--reason", "r", "--yes").exit()).isZero();
    assertThat(shell.fence("file", "show", file).out())
        .contains("not_sent")
        .doesNotContain("unanswered");
  }
}
