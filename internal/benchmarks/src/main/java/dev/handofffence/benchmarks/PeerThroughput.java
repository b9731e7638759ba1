package dev.handofffence.benchmarks;

import dev.handofffence.testing.PostgresCluster;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToDoubleFunction;

/** Measures the payment under full load on every library, on a server of its own. */
final class PeerThroughput {

  static final String KEY = "peers";
  static final Section SECTION = new Section(KEY);

  private static final int JOBS = 3_000;
  private static final int WARM_UPS = 2;

  /** A row of the table. */
  enum Entrant {
    FENCE(Library.FENCE),
    FENCE_BATCH(Library.FENCE),
    DB_SCHEDULER(Library.DB_SCHEDULER),
    OUTBOX(Library.OUTBOX),
    JOBRUNR(Library.JOBRUNR),
    DBOS(Library.DBOS);

    private final Library library;

    Entrant(Library library) {
      this.library = library;
    }

    String title() {
      return library.title + (this == FENCE_BATCH ? ", batch callback" : "");
    }

    private Workload workload() {
      return this == FENCE_BATCH ? Workload.BATCH_PAYMENT : Workload.PAYMENT;
    }
  }

  private PeerThroughput() {}

  /**
   * Starts a server whose commits wait for the disk, because the libraries differ in their number
   * of commits. A trial is shorter than the interval of autovacuum, which would only add noise.
   */
  static PostgresCluster startServer() {
    Map<String, String> settings = new HashMap<>(ScenarioRun.SETTINGS);
    settings.put("fsync", "on");
    settings.put("autovacuum", "off");
    return PostgresCluster.startPrimary(settings);
  }

  /** Runs all rounds, and replaces the scenario's section of the page. */
  static void run(int rounds, double scale, Path page) throws Exception {
    double load = ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
    int jobs = Math.max(20, (int) Math.round(JOBS * scale));
    try (var server = startServer();
        var database = new Database(server.jdbcUrl("postgres", "postgres"))) {
      database.create();
      List<Map<Entrant, Sample>> results = new ArrayList<>();
      try (var pool = Database.pool(database.url(), Database.POOL_SIZE)) {
        for (int round = Boolean.getBoolean("bench.short") ? 1 : 1 - WARM_UPS;
            round <= rounds;
            round++) {
          Map<Entrant, Sample> samples = measure(database, Pools.of(pool), jobs, round);
          if (round > 0) {
            results.add(samples);
          }
        }
      }
      String markdown =
          table(results)
              + ScenarioRun.footer(KEY, rounds, scale, load, ScenarioRun.version(server));
      System.out.println(markdown);
      ScenarioRun.write(page, SECTION, markdown);
    }
  }

  private static Map<Entrant, Sample> measure(Database database, Pools pools, int jobs, int round)
      throws Exception {
    List<Entrant> order = new ArrayList<>(List.of(Entrant.values()));
    Collections.rotate(order, round);
    Map<Entrant, Sample> samples = new EnumMap<>(Entrant.class);
    for (Entrant entrant : order) {
      Sample sample = Trial.run(database, pools, entrant.workload(), entrant.library, jobs);
      samples.put(entrant, sample);
      log(entrant, round, sample);
    }
    return samples;
  }

  private static void log(Entrant entrant, int round, Sample sample) throws IOException {
    String file = KEY + "-" + entrant.name().toLowerCase(Locale.ROOT) + ".csv";
    Files.writeString(Benchmarks.OUTPUT.resolve(file), sample.profile());
    System.out.printf(
        "%-8s %-30s %,7.0f jobs/s%n",
        round <= 0 ? "warm-up" : "round " + round, entrant.title(), sample.jobsPerSecond());
  }

  static String table(List<Map<Entrant, Sample>> rounds) {
    var table =
        new StringBuilder(
            """
            | Library | Jobs/s | Relative to db-scheduler | Range | p99 (ms) | JVM CPU (ms/job) | Server CPU (ms/job) | Statements/job |
            | --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: |\
            """);
    for (Entrant entrant : Entrant.values()) {
      double[] ratios =
          rounds.stream()
              .mapToDouble(round -> rate(round, entrant) / rate(round, Entrant.DB_SCHEDULER))
              .sorted()
              .toArray();
      table.append(
          Report.format(
              "\n| %s | %,.0f | %.2f | %.2f-%.2f | %,.0f | %.2f | %.2f | %.1f |",
              entrant.title(),
              median(rounds, entrant, Sample::jobsPerSecond),
              Report.median(ratios),
              ratios[0],
              ratios[ratios.length - 1],
              median(rounds, entrant, Sample::p99Millis),
              median(rounds, entrant, Sample::jvmCpuMillis),
              median(rounds, entrant, Sample::serverCpuMillis),
              median(rounds, entrant, Sample::statements)));
    }
    return table.toString().replace("NaN", "n/a");
  }

  private static double rate(Map<Entrant, Sample> round, Entrant entrant) {
    return Objects.requireNonNull(round.get(entrant)).jobsPerSecond();
  }

  private static double median(
      List<Map<Entrant, Sample>> rounds, Entrant entrant, ToDoubleFunction<Sample> metric) {
    return Report.median(
        rounds.stream()
            .map(round -> Objects.requireNonNull(round.get(entrant)))
            .mapToDouble(metric)
            .toArray());
  }
}
