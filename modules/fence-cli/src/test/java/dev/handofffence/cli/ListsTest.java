package dev.handofffence.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.Schedule;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a list fits a terminal, identifies its jobs, and says if it is incomplete. */
class ListsTest {

  private static final WorkContract<String, String> CHARGE =
      WorkContract.of("charge-card", String.class, String.class, ProviderSafety.MANUAL_RESOLUTION);

  @AutoClose private final Shell shell = Shell.initialized();
  private final WorkQueue queue = WorkQueue.of(DSL.using(shell.dataSource(), SQLDialect.POSTGRES));

  @Test
  void jobs_fit120Columns_andEachRowAddressesItsJob() {
    var refund = WorkContract.of("refund", String.class, String.class, ProviderSafety.IDEMPOTENT);
    for (String scope : List.of("acme-europe", "globex")) {
      UUID charge =
          queue
              .scope(scope)
              .enqueueAndCommit(CHARGE.request("order-4711", "").description("x".repeat(100)))
              .workId();
      queue.scope(scope).enqueueAndCommit(refund.request("order-4711", ""));
      queue.scope(scope).enqueueAndCommit(refund.request(charge.toString(), ""));
    }
    run(WorkExit.ambiguous("timeout"));

    List<String> lines = fence("work list").out().lines().toList();

    assertThat(lines).hasSize(7).allMatch(line -> line.length() <= 120);
    assertThat(fence("work list order-4711").out()).contains("CHANGED", "manual_resolution");
    for (String line : lines.subList(1, 7)) {
      String[] row = line.split(" +", -1);
      String job = "%s --scope %s --contract %s".formatted(row[0], row[1], row[2]);
      assertThat(fence("work cancel --reason test " + job).out()).as(job).startsWith("1 changed");
    }
  }

  @Test
  void columns_canBeChosen_butJsonHasThemAll() {
    String key = "k".repeat(150);
    queue.enqueueAndCommit(CHARGE.request(key, "").description("10 EUR"));
    String providerKey = queue.find(CHARGE, key).orElseThrow().providerKey().toString();

    assertThat(fence("work list").out()).contains(key, "default", "charge-card", "QUEUED");
    assertThat(fence("work list --columns providerKey").out().lines())
        .containsExactly("PROVIDERKEY", providerKey);
    assertThat(fence("work list --json --columns key").out())
        .contains(providerKey, "10 EUR", "changed", "due", "\"id\"");
    assertThat(fence("work list other --columns kye").exit()).isEqualTo(ExitCode.USAGE);
  }

  @Test
  void schedules_sayIfThereAreMore() {
    for (String name : List.of("first", "second")) {
      queue.schedule(Schedule.every(Duration.ofDays(7), CHARGE.request(name, "")));
    }

    Shell.Result truncated = fence("schedule list --limit 1");

    assertThat(truncated.out()).hasLineCount(2);
    assertThat(truncated.err()).contains("Showing only the next 1 ", "--limit");
    assertThat(fence("schedule list --limit 2").err()).isEmpty();
    assertThat(fence("schedule list --limit 1000").err()).isEmpty();
  }

  @Tag("slow")
  @Test
  void listOfTheMaximumLength_advisesNoHigherLimit() {
    for (int i = 0; i <= StoreCommand.MAX_ROWS; i++) {
      queue.enqueueAndCommit(CHARGE.request("order-" + i, ""));
      queue.schedule(Schedule.every(Duration.ofDays(7), CHARGE.request("plan-" + i, "")));
    }
    shell.sql(
        """
        INSERT INTO durable.worker (worker_id, display_name, epoch)
        SELECT gen_random_uuid(), 'web', active_epoch FROM durable.store, generate_series(0, 1000)
        """);

    for (String list : List.of("work list", "schedule list")) {
      assertThat(fence(list + " --limit 999").err()).contains("Raise --limit, up to 1000");
      assertThat(fence(list + " --limit 1000").err()).contains("maximum").doesNotContain("--limit");
    }
    assertThat(fence("workers list").err()).contains("Showing only the latest 1,000");
  }

  @Test
  void errors_numberTheAttemptsAsTheHistoryDoes() {
    queue.enqueueAndCommit(CHARGE.request("order-1", ""));
    Worker.Builder worker =
        Worker.builder(queue)
            .register(
                WorkDefinition.of(CHARGE)
                    .alwaysAuthorized()
                    .send(job -> {
                      throw new IllegalStateException("timeout");
                    }));
    worker.runOnce(1, Duration.ofMinutes(5));
    fence("work resolve order-1 --rejected declined --reason test");
    fence("work retry order-1 --include-rejected --reason test");
    worker.runOnce(1, Duration.ofMinutes(5));

    assertThat(fence("work show order-1").out()).containsPattern("claimed +2");
    assertThat(fence("work errors order-1").out()).contains("ATTEMPT 1", "ATTEMPT 2");
    assertThat(fence("work errors order-1 --json").out())
        .containsIgnoringWhitespaces("\"number\":2");
  }

  private void run(WorkExit<String> exit) {
    Worker.builder(queue)
        .register(WorkDefinition.of(CHARGE).alwaysAuthorized().send(job -> exit))
        .runOnce(10, Duration.ofMinutes(5));
  }

  private Shell.Result fence(String command) {
    return shell.fence(command.split(" "));
  }
}
