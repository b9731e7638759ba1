package dev.handofffence.rails;

import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Defines all rails and finds them by name. */
final class Rails {

  private static final String IMAGE_PROPERTY = "fence.test.image";

  /**
   * The Surefire pattern of the tests that run through PgBouncer in transaction mode. That mode
   * rules out tests that use LISTEN or session settings, and tests that count or terminate server
   * connections.
   */
  static final String POOLED_TESTS =
      "AwaitedWorkerTest,HandoffCallTest,HandoffOutcomeTest,RefusalOrderTest,SqlStateTest,JobIdentityTest,"
          + "RunOnceExitTest,RunOnceFenceTest,RunOnceTest,RunOnceTokenTest,ClaimRaceTest,StoppedRunTest,"
          + "ConnectionLossTest,ContractTest,TransitionTest,OutcomeRecordingTest,OverdueTest,ShopTest,"
          + "EntryAgreementTest,SendRaceTest,"
          + "TenantsTest,ScheduleTest,CancelTest,WorkerWakeTest#workerWithoutNotifications_polls,"
          + "!StoppedRunTest#otherIsolationLevel_stopsTheRun,"
          + "!StoppedRunTest#lockTimeout_isReported,"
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
                  "-D" + IMAGE_PROPERTY + '=' + VERSIONS.get(IMAGE_PROPERTY)),
              true,
              Docker::requireAvailable,
              Rails::verifyStrictRun),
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

  /**
   * Returns a rail that runs the full build on an embedded PostgreSQL server of the given major
   * version.
   */
  private static Rail embedded(String profile, String version) {
    Consumer<RailRun> checkVersion =
        run -> Conditions.everyServer(run, "version", "PostgreSQL " + version + "\\..*");
    return new TestRail(profile, List.of("-Pfull," + profile), true, () -> {}, checkVersion);
  }

  /**
   * Verifies that the rail named {@code strict} skipped no tests, and that its PostgreSQL servers
   * ran the Docker image that the POM specifies. The embedded servers that crash tests start for
   * themselves are exempt.
   */
  private static void verifyStrictRun(RailRun run) {
    Conditions.noneSkipped(run);
    Conditions.everySharedServer(run, "kind", "testcontainers");
    Conditions.everySharedServer(
        run, "image", "(.*/)?" + Pattern.quote(VERSIONS.get(IMAGE_PROPERTY)));
  }
}
