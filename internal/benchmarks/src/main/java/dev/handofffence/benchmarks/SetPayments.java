package dev.handofffence.benchmarks;

import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * Measures payments whose SQL is written for sets of jobs, on a server of its own. Handoff Fence
 * has a batch authorization and a batch callback. It is compared with the ordinary payment on
 * db-scheduler, and with the same set-based SQL on db-scheduler.
 */
final class SetPayments {

  static final String KEY = "set-payment";
  static final Section SECTION = new Section(KEY);

  private static final List<Library> LIBRARIES =
      List.of(Library.FENCE, Library.DB_SCHEDULER_SETS, Library.DB_SCHEDULER);

  private final Map<Workload, List<Map<Library, Sample>>> results = new EnumMap<>(Workload.class);

  private SetPayments() {}

  /**
   * Runs all rounds, replaces the scenario's section of the page, and returns the missed bounds.
   */
  static List<String> run(int rounds, double scale, Path page) throws Exception {
    double load = ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
    var scenario = new SetPayments();
    try (var server = PeerThroughput.startServer();
        var database = new Database(server.jdbcUrl("postgres", "postgres"))) {
      database.create();
      // Only one pool for jobs is open at a time, which keeps within the server's connections.
      try (var pool = Database.pool(database.url(), Database.POOL_SIZE)) {
        for (Workload workload : Stream.of(Workload.values()).filter(Workload::usesSets).toList()) {
          if (!workload.isRestricted()) {
            scenario.measure(database, Pools.of(pool), workload, rounds, scale);
          }
        }
      }
      try (var owner = Database.pool(database.url(), 2);
          var runtime = Database.pool(database.url(database.roles.runtime()), Database.POOL_SIZE);
          var dispatcher = Database.pool(database.url(database.roles.dispatcher()), 4)) {
        Pools pools = new Pools(owner, runtime, dispatcher);
        scenario.measure(database, pools, Workload.SET_RESTRICTED, rounds, scale);
      }
      String markdown =
          scenario.table()
              + ScenarioRun.footer(KEY, rounds, scale, load, ScenarioRun.version(server));
      System.out.println(markdown);
      ScenarioRun.write(page, SECTION, markdown);
    }
    return scale < 1 ? List.of() : scenario.missedBounds();
  }

  private void measure(Database database, Pools pools, Workload workload, int rounds, double scale)
      throws Exception {
    int jobs = Math.max(20, (int) Math.round(workload.jobs * scale));
    WarmUp.run(
        LIBRARIES,
        library ->
            log("warm-up", workload, library, Trial.run(database, pools, workload, library, jobs)));
    for (int round = 1; round <= rounds; round++) {
      List<Library> order = new ArrayList<>(LIBRARIES);
      Collections.rotate(order, round);
      Map<Library, Sample> samples = new EnumMap<>(Library.class);
      for (Library library : order) {
        Sample sample = Trial.run(database, pools, workload, library, jobs);
        samples.put(library, sample);
        String file = workload.key() + "-" + library.name().toLowerCase(Locale.ROOT) + ".csv";
        Files.writeString(Benchmarks.OUTPUT.resolve(file), sample.profile());
        log("round " + round, workload, library, sample);
      }
      results.computeIfAbsent(workload, _ -> new ArrayList<>()).add(samples);
    }
  }

  private static void log(String round, Workload workload, Library library, Sample sample) {
    System.out.printf(
        "%-8s %-15s %-28s %,7.0f jobs/s%n",
        round, workload.key(), library.title, sample.jobsPerSecond());
  }

  private String table() {
    var table =
        new StringBuilder(
            """
            | Workload | Library | Jobs/s | Relative to db-scheduler | Range | p99 (ms) | JVM CPU (ms/job) | Server CPU (ms/job) | Statements/job |
            | --- | --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: |\
            """);
    for (Workload workload : results.keySet()) {
      for (Library library : LIBRARIES) {
        double[] ratios = ratios(workload, library, Library.DB_SCHEDULER);
        table.append(
            Report.format(
                "\n| %s | %s | %,.0f | %.2f | %.2f-%.2f | %,.0f | %.2f | %.2f | %.2f |",
                workload.title,
                library.title,
                median(workload, library, Sample::jobsPerSecond),
                Report.median(ratios),
                ratios[0],
                ratios[ratios.length - 1],
                median(workload, library, Sample::p99Millis),
                median(workload, library, Sample::jvmCpuMillis),
                median(workload, library, Sample::serverCpuMillis),
                median(workload, library, Sample::statements)));
      }
    }
    return table.toString().replace("NaN", "n/a");
  }

  private List<String> missedBounds() {
    List<String> missed = new ArrayList<>();
    for (Workload workload : results.keySet()) {
      for (Library peer : List.of(Library.DB_SCHEDULER, Library.DB_SCHEDULER_SETS)) {
        double ratio = Report.median(ratios(workload, Library.FENCE, peer));
        double bound =
            peer == Library.DB_SCHEDULER ? workload.minimumRatio() : workload.minimumRatioToSets();
        if (ratio < bound) {
          missed.add(
              Report.format(
                  "%s reached %.2f of %s, but must reach %.2f",
                  workload.key(), ratio, peer.title, bound));
        }
      }
    }
    return missed;
  }

  private double[] ratios(Workload workload, Library library, Library reference) {
    return roundsOf(workload)
        .mapToDouble(
            round -> of(round, library).jobsPerSecond() / of(round, reference).jobsPerSecond())
        .sorted()
        .toArray();
  }

  private double median(Workload workload, Library library, ToDoubleFunction<Sample> metric) {
    return Report.median(
        roundsOf(workload).map(round -> of(round, library)).mapToDouble(metric).toArray());
  }

  private Stream<Map<Library, Sample>> roundsOf(Workload workload) {
    return results.getOrDefault(workload, List.of()).stream();
  }

  private static Sample of(Map<Library, Sample> round, Library library) {
    return Objects.requireNonNull(round.get(library));
  }
}
