package dev.handofffence.comparison;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.comparison.Result.Status;
import dev.handofffence.comparison.Scenario.Fault;
import dev.handofffence.comparison.Scenario.Point;
import dev.handofffence.testing.PostgresServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the four strategies, and checks the results, the output and the documented table. */
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class FourStrategiesTest {

  private static final List<String> TABLE =
      List.of(
          "db-scheduler sends again 180 10 10 0",
          "db-scheduler sends again unless a charge is listed 190 0 10 0",
          "Handoff Fence sends again unless a charge is listed 190 0 10 0",
          "Handoff Fence waits until a charge is listed 180 0 0 20");

  @Test
  @Tag("slow")
  void workerThatExits_endsTheRunAtOnceWithTheStepAndTheReason() throws IOException {
    Consumer<String> killWorkers =
        step -> {
          if (step.equals("running 1 of the 1 payments per strategy")) {
            ProcessHandle.current()
                .children()
                .filter(child -> child.info().command().orElse("").matches(".*java(\\.exe)?"))
                .forEach(ProcessHandle::destroyForcibly);
          }
        };
    List<Strategy> strategies = List.of(new Strategy(DbSchedulerLibrary.class, Style.GUIDE));
    try (PostgresServer server = PostgresServer.startForDemo();
        Progress progress = new Progress(killWorkers, Duration.ofMinutes(1));
        Harness harness = new Harness(server, List.of(DbSchedulerLibrary.class), progress)) {
      assertThatThrownBy(
              () -> harness.run(List.of(Scenario.UNDISTURBED), strategies, Load.ALL_AT_ONCE))
          .hasMessageStartingWith(
              "Gave up while running 1 of the 1 payments per strategy (0 of 1 done): A worker process has exited");
    }
  }

  @Test
  @Tag("nightly")
  void table_hasTheDocumentedCounts() throws IOException {
    List<String> lines = new CopyOnWriteArrayList<>();
    try (PostgresServer server = PostgresServer.startForDemo();
        Progress progress = new Progress(lines::add, Duration.ofSeconds(5));
        Harness harness = new Harness(server, FourStrategies.LIBRARIES, progress)) {
      List<Result> results = new FourStrategies(harness, lines::add).show();

      assertThat(results)
          .allMatch(r -> r.status() == (r.charges() == 0 ? Status.NEEDS_OPERATOR : Status.PAID));
      assertThat(results)
          .filteredOn(result -> result.charges() > 1)
          .extracting(result -> result.payment().scenario())
          .containsOnly(
              Scenario.of(Fault.KILL, Point.AFTER_SEND),
              Scenario.of(Fault.LONG_LAG, Point.AFTER_SEND));
    }
    assertThat(String.join("\n", lines).replaceAll(" +", " "))
        .containsSubsequence(
            "running 160 of the 200 payments", "killing the workers with these 40 in flight")
        .containsSubsequence(TABLE)
        .doesNotContain("missed their time limits");
    assertThat(lines).filteredOn(line -> !line.isEmpty()).doesNotHaveDuplicates();
    assertThat(Files.readString(Path.of("../../docs/comparison.md")).replace(" | ", " "))
        .containsSubsequence(TABLE);
    assertThat(ProcessHandle.current().children().map(p -> p.info().commandLine().orElse("")))
        .noneMatch(command -> command.contains(WorkerMain.class.getName()));
  }
}
