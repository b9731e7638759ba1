package dev.handofffence.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the connections and the progress lines of commands that have much to do. */
@Tag("slow")
class LongCommandsTest {

  private static final WorkContract<String, String> PAY =
      WorkContract.of("pay", String.class, String.class, ProviderSafety.MANUAL_RESOLUTION);

  @AutoClose private final Shell shell = new Shell();
  private final StringWriter err = new StringWriter();

  @Test
  void command_opensAtMostTenConnectionsAndClosesThem() throws IOException {
    assertFewConnections("init --prefix " + shell.prefix);
    for (int i = 0; i < 20; i++) {
      queue().scope("tenant-" + i).enqueueAndCommit(PAY.request("order-1", ""));
    }

    assertFewConnections("migrate");
    assertFewConnections("audit export --from 1d --to 2999-01-01T00:00:00Z");
    assertFewConnections("work cancel --all --yes --reason test");
    assertFewConnections("epoch rotate --reason test");
  }

  private void assertFewConnections(String command) throws IOException {
    try (FakePooler proxy =
        new FakePooler(
            shell.environment(), FakePooler.Options.FORWARDED, UnaryOperator.identity())) {
      Shell.Result result = Shell.run(proxy.environment(), command.split(" "));

      assertThat(result.exit()).as("%s", result).isZero();
      assertThat(proxy.clients()).as(command).hasSizeBetween(1, 10);
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> proxy.clients().stream().allMatch(CompletableFuture::isDone));
    }
  }

  @Test
  void commandThatWaitsForOneQuery_showsThatItIsRunning() throws SQLException {
    shell.fence("init", "--single-role");
    queue().enqueueAndCommit(PAY.request("order-1", ""));
    try (Connection holder = shell.connect();
        var statement = holder.createStatement()) {
      statement.execute("BEGIN; LOCK TABLE durable.dispatch");
      var command = CompletableFuture.supplyAsync(() -> run("work list", prompt -> ""));

      await().atMost(Duration.ofMinutes(1)).until(() -> err.toString().contains("Running for"));
      statement.execute("COMMIT");
      assertThat(command.join()).isZero();
    }
  }

  @Test
  void prompt_isNotInterruptedByProgress() {
    shell.fence("init", "--single-role");
    queue().enqueueAndCommit(PAY.request("order-1", ""));

    int exit =
        run(
            "work cancel --all --reason test",
            prompt -> {
              String before = err.toString();
              await()
                  .during(Duration.ofSeconds(7))
                  .atMost(Duration.ofSeconds(30))
                  .until(() -> err.toString().equals(before));
              return "y";
            });

    assertThat(exit).as("%s", err).isZero();
  }

  private WorkQueue queue() {
    return WorkQueue.of(DSL.using(shell.dataSource(), SQLDialect.POSTGRES));
  }

  private int run(String command, UnaryOperator<String> terminal) {
    return Fence.run(
        shell.environment(),
        terminal,
        new PrintWriter(new StringWriter()),
        new PrintWriter(err, true),
        command.split(" "));
  }
}
