package dev.handofffence.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Evidence;
import dev.handofffence.LookupDelay;
import dev.handofffence.ProviderSafety;
import dev.handofffence.Schedule;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PostgresCluster;
import dev.handofffence.testing.SimulatedClock;
import dev.handofffence.worker.Worker;
import java.io.IOException;
import java.time.Duration;
import java.time.LocalTime;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Prepares a copy of a database as docs/operations/setup.md describes, and starts a worker on it.
 */
@Tag("slow")
class StagingCopyTest {
  @AutoClose
  private static final PostgresCluster SERVER =
      PostgresCluster.startPrimary(Map.of("fsync", "off"));

  /** Production has never had a job of this contract, so it cannot be paused by name. */
  private static final WorkContract<String, String> RENEW =
      contract("renew", ProviderSafety.IDEMPOTENT);

  private static final List<WorkContract<String, String>> IN_USE =
      Stream.of(ProviderSafety.values()).map(safety -> contract("pay-" + safety, safety)).toList();

  private static final WorkExit<String> SUCCESS = WorkExit.succeeded("paid");

  private final List<String> calls = new CopyOnWriteArrayList<>();

  @BeforeAll
  static void fillProduction() {
    SERVER.run("createdb", "production");
    WorkStore.of(database("production")).deploy();
    WorkQueue queue = queue("production");
    for (var contract : IN_USE) {
      queue.enqueueAndCommit(contract.request("unanswered", ""));
      Worker.builder(queue)
          .register(answering(contract, WorkExit.ambiguous("timeout"), key -> {}))
          .runOnce(1, Duration.ofMinutes(5));
      queue.enqueueAndCommit(contract.request("due", ""));
      queue.enqueueAndCommit(contract.request("tomorrow", "").delay(Duration.ofDays(1)));
    }
    queue.schedule(Schedule.daily(LocalTime.NOON, "UTC", RENEW.request("subscription", "")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"dump", "clone"})
  void preparedCopy_runsOnlyTheJobsOfANewScope(String copy) throws IOException {
    if (copy.equals("dump")) {
      SERVER.run("createdb", copy);
      SERVER.run("pg_dump", "--format=custom", "--file=production.dump", "production");
      SERVER.run("pg_restore", "--dbname=" + copy, "production.dump");
    } else {
      SERVER.run("createdb", "--template=production", copy);
    }
    SimulatedClock clock = new SimulatedClock(database(copy));

    followTheGuide(copy);

    assertRunsOnlyNewJobs(copy, "first");
    clock.advance(Duration.ofDays(2));
    assertRunsOnlyNewJobs(copy, "later");
    assertThat(WorkOperator.of(database(copy)).failovers().list())
        .allMatch(failover -> failover.acknowledgedAt().isPresent());
  }

  private void assertRunsOnlyNewJobs(String copy, String key) {
    WorkQueue staging = queue(copy).scope("staging");
    Worker.Builder worker =
        Worker.builder(queue(copy)).register(answering(RENEW, SUCCESS, calls::add));
    for (var contract : IN_USE) {
      staging.enqueueAndCommit(contract.request(key, ""));
      worker = worker.register(answering(contract, SUCCESS, calls::add));
    }
    calls.clear();

    assertThat(worker.runOnce(100, Duration.ofMinutes(5)).stoppedBy()).isEmpty();

    assertThat(calls).containsOnly(key).hasSameSizeAs(IN_USE);
    assertThat(IN_USE)
        .map(contract -> staging.find(contract, key).orElseThrow().state())
        .containsOnly(WorkState.SUCCEEDED);
  }

  private static void followTheGuide(String copy) throws IOException {
    var environment =
        Map.of(
            "PGHOST",
            "127.0.0.1",
            "PGPORT",
            String.valueOf(SERVER.port()),
            "PGUSER",
            "postgres",
            "PGDATABASE",
            copy);
    for (String[] command :
        DocumentedCommandsTest.commandsOf("operations/setup.md", "A copy for staging")) {
      Shell.Result result = Shell.run(environment, prompt -> "y", command);
      assertThat(result.exit()).as("%s", result).isEqualTo(ExitCode.OK);
    }
  }

  /** Returns a definition that passes the job's key to the provider in each request and lookup. */
  private static WorkDefinition<String, String> answering(
      WorkContract<String, String> contract, WorkExit<String> exit, Consumer<String> provider) {
    WorkDefinition<String, String> definition =
        WorkDefinition.of(contract)
            .alwaysAuthorized()
            .send(
                work -> {
                  provider.accept(work.key());
                  return exit;
                });
    return contract.providerSafety() == ProviderSafety.MANUAL_RESOLUTION
        ? definition
        : definition.reconcile(
            LookupDelay.unbounded(),
            (work, token) -> {
              provider.accept(work.key());
              return Evidence.unknown();
            });
  }

  private static WorkContract<String, String> contract(String name, ProviderSafety safety) {
    var contract = WorkContract.of(name, String.class, String.class, safety);
    return safety == ProviderSafety.PROVIDER_KEYED
        ? contract.idempotencyWindow(Duration.ofDays(7))
        : contract;
  }

  private static WorkQueue queue(String name) {
    return WorkQueue.of(DSL.using(database(name), SQLDialect.POSTGRES));
  }

  private static DataSource database(String name) {
    return SERVER.dataSource(name, "postgres");
  }
}
