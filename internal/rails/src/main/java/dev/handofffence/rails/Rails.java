package dev.handofffence.rails;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Defines all rails and finds them by name. */
final class Rails {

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
          new OldestRail(VERSIONS),
          new ReproducibleRail(),
          new TestRail("ordinary", run -> List.of("-Pfull", "-Pnightly"), run -> {}),
          new TestRail("strict", Rails::prepareStrictRun, Rails::verifyStrictRun),
          new TestRail("patroni", run -> preparePatroniRun(), Conditions::noneSkipped),
          new TestRail(
              "pgbouncer",
              run -> preparePooledRun(),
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

  private static List<String> prepareStrictRun(RailRun run) {
    Docker.requireAvailable();
    List<String> arguments = new ArrayList<>(List.of("-Pfull", "-Pnightly"));
    arguments.addAll(Image.of(VERSIONS).select(run));
    return arguments;
  }

  private static void verifyStrictRun(RailRun run) {
    Conditions.noneSkipped(run);
    Image.of(VERSIONS).requireUsed(run);
  }

  private static List<String> preparePooledRun() {
    Conditions.requireProgram("pgbouncer", "--version");
    return List.of(
        "-Dfence.test.pooler=pgbouncer",
        "-Dtest=" + POOLED_TESTS,
        "-Dsurefire.failIfNoSpecifiedTests=false");
  }

  private static List<String> preparePatroniRun() {
    List.of("patroni", "etcd", "pgbouncer", "promtool")
        .forEach(program -> Conditions.requireProgram(program, "--version"));
    Conditions.requireProgram("haproxy", "-v");
    return List.of("-Ppatroni", "-Dtest=*PatroniIT", "-Dsurefire.failIfNoSpecifiedTests=false");
  }
}
