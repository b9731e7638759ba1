package dev.handofffence.rails;

import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** All rails by name. */
final class Rails {

  private static final String IMAGE = "fence.test.image";

  /**
   * Tests that are valid under transaction pooling. Excludes tests that use LISTEN or session
   * settings, or that count or terminate server connections.
   */
  static final String POOLED_TESTS =
      "HandoffCallTest,HandoffOutcomeTest,RefusalOrderTest,SqlStateTest,JobIdentityTest,"
          + "RunOnceExitTest,RunOnceFenceTest,RunOnceTest,RunOnceTokenTest,ClaimRaceTest,StoppedRunTest,"
          + "ConnectionLossTest,ContractTest,TransitionTest,OutcomeRecordingTest,OverdueTest,ShopTest,"
          + "TenantsTest,WorkerWakeTest#workerWithoutNotifications_polls,"
          + "!StoppedRunTest#otherIsolationLevel_doesNothing,"
          + "!StoppedRunTest#failedRun_keepsTheSlotsOfRunningAttempts,"
          + "!ConnectionLossTest#readOnlyServer_causesAReconnect,"
          + "!ConnectionLossTest#close_succeedsDuringAnOutage";

  private static final Versions VERSIONS = Versions.read();

  private static final List<Rail> ALL =
      List.of(
          new PackedRail(VERSIONS),
          new GettingStartedRail(VERSIONS),
          new JooqRail(VERSIONS),
          new PgjdbcRail(VERSIONS),
          new ReproducibleRail(),
          new TestRail("ordinary", List.of("-Pfull"), false, () -> {}, run -> {}),
          new TestRail(
              "strict",
              List.of(
                  "-Pfull",
                  "-Dfence.test.server=testcontainers",
                  "-D" + IMAGE + '=' + VERSIONS.get(IMAGE)),
              true,
              Docker::requireAvailable,
              Rails::strict),
          embedded("pg16", "16"),
          embedded("pg17", "17"),
          embedded("pg18", "18"),
          new TestRail(
              "pgbouncer",
              List.of(
                  "-Dfence.test.pooler=pgbouncer",
                  "-Dtest=" + POOLED_TESTS,
                  "-Dsurefire.failIfNoSpecifiedTests=false"),
              false,
              () -> Conditions.requireProgram("pgbouncer", "--version"),
              run -> Conditions.everyServer(run, "pooler", "PgBouncer .*")));

  private Rails() {}

  static Rail named(String name) {
    return ALL.stream()
        .filter(rail -> rail.name().equals(name))
        .findFirst()
        .orElseThrow(
            () -> new RailException("no rail '" + name + "'; available rails: " + names()));
  }

  static String names() {
    return ALL.stream().map(Rail::name).collect(Collectors.joining(", "));
  }

  private static Rail embedded(String profile, String version) {
    Consumer<RailRun> checkVersion =
        run -> Conditions.everyServer(run, "version", "PostgreSQL " + version + "\\..*");
    return new TestRail(profile, List.of("-Pfull," + profile), true, () -> {}, checkVersion);
  }

  /** Crash tests use dedicated embedded servers, which the evidence lists separately. */
  private static void strict(RailRun run) {
    Conditions.noneSkipped(run);
    Conditions.everySharedServer(run, "kind", "testcontainers");
    Conditions.everySharedServer(run, "image", "(.*/)?" + Pattern.quote(VERSIONS.get(IMAGE)));
  }
}
