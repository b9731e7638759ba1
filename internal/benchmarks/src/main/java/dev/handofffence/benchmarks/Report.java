package dev.handofffence.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/** Collects benchmark measurements and formats their medians as Markdown. */
final class Report {

  static final Section SECTION = new Section("results");

  private final Map<Workload, List<Map<Library, Sample>>> rounds = new EnumMap<>(Workload.class);
  private final List<String> notes = new ArrayList<>();

  private final String chart;
  private final String server;

  /** A report on Citus has a chart of its own, and its server is the coordinator. */
  Report(boolean isCitus) {
    this.chart = isCitus ? "images/throughput-citus.svg" : "images/throughput.svg";
    this.server = isCitus ? "Coordinator" : "Server";
  }

  void addRound(Workload workload, Map<Library, Sample> samples) {
    rounds.computeIfAbsent(workload, key -> new ArrayList<>()).add(samples);
  }

  void addNote(String sentence) {
    notes.add(sentence);
  }

  private double median(Workload workload, Library library, ToDoubleFunction<Sample> metric) {
    return median(values(workload, library, metric));
  }

  String markdown() {
    String tables =
        rounds.isEmpty()
            ? ""
            : "![Jobs per second by workload and library]("
                + chart
                + ")\n\n"
                + ratios()
                + "\n"
                + details()
                + "\n";
    return tables + String.join("\n\n", notes) + "\n";
  }

  /**
   * Replaces the results in the Markdown file {@code page}, which is created if it does not exist.
   * Also writes the throughput chart that the page displays.
   */
  void write(Path page) throws IOException {
    String text =
        Files.exists(page) ? Files.readString(page) : SECTION.start() + SECTION.end() + "\n";
    String updated = SECTION.replace(text, markdown());
    Files.createDirectories(page.resolveSibling("images"));
    Files.writeString(page.resolveSibling(chart), svg());
    Files.writeString(page, updated);
    Summary.update(page);
  }

  private String svg() {
    List<Chart.Group> groups = new ArrayList<>();
    for (Workload workload : rounds.keySet()) {
      List<Chart.Bar> bars = new ArrayList<>();
      for (Library library : workload.libraries()) {
        bars.add(new Chart.Bar(library.title, median(workload, library, Sample::jobsPerSecond)));
      }
      groups.add(new Chart.Group(workload.title, bars));
    }
    return Chart.svg("Jobs per second; higher is better. Each workload has its own scale.", groups);
  }

  private String ratios() {
    var table =
        new StringBuilder("| Workload | Throughput relative to db-scheduler | Range | Rounds |\n");
    table.append("| --- | ---: | ---: | ---: |\n");
    for (Workload workload : rounds.keySet()) {
      double[] ratios = sortedRatios(workload);
      table.append(
          format(
              "| %s | %.2f | %.2f-%.2f | %d |\n",
              workload.title, median(ratios), ratios[0], ratios[ratios.length - 1], ratios.length));
    }
    return table.toString();
  }

  private double[] sortedRatios(Workload workload) {
    double[] fence = values(workload, Library.FENCE, Sample::jobsPerSecond);
    double[] dbScheduler = values(workload, Library.DB_SCHEDULER, Sample::jobsPerSecond);
    return IntStream.range(0, fence.length)
        .mapToDouble(i -> fence[i] / dbScheduler[i])
        .sorted()
        .toArray();
  }

  /** Describes each bound of a {@link Workload} that its median has missed. */
  List<String> missedBounds() {
    List<String> missed = new ArrayList<>();
    for (Workload workload : rounds.keySet()) {
      double ratio = median(sortedRatios(workload));
      if (ratio < workload.minimumRatio()) {
        missed.add(
            format(
                "%s reached %.3f of db-scheduler, but must reach %.2f",
                workload.key(), ratio, workload.minimumRatio()));
      }
      double statements = median(workload, Library.FENCE, Sample::statements);
      if (statements > workload.maximumStatements()) {
        missed.add(
            format(
                "%s ran %.2f statements per job, but may run at most %.1f",
                workload.key(), statements, workload.maximumStatements()));
      }
    }
    return missed;
  }

  private String details() {
    var table =
        new StringBuilder(
            """
            | Workload | Library | Jobs/s | p99 (ms) | JVM CPU (ms/job) | %s CPU (ms/job) | Statements/job | Peak heap (MB) |
            | --- | --- | ---: | ---: | ---: | ---: | ---: | ---: |
            """
                .formatted(server));
    for (Workload workload : rounds.keySet()) {
      for (Library library : workload.libraries()) {
        table.append(
            format(
                "| %s | %s | %,.0f | %,.0f | %.2f | %.2f | %.1f | %.0f |\n",
                workload.title,
                library.title,
                median(workload, library, Sample::jobsPerSecond),
                median(workload, library, Sample::p99Millis),
                median(workload, library, Sample::jvmCpuMillis),
                median(workload, library, Sample::serverCpuMillis),
                median(workload, library, Sample::statements),
                median(workload, library, Sample::heapMegabytes)));
      }
    }
    return table.toString().replace("NaN", "n/a");
  }

  private double[] values(Workload workload, Library library, ToDoubleFunction<Sample> metric) {
    return rounds.getOrDefault(workload, List.of()).stream()
        .map(round -> Objects.requireNonNull(round.get(library)))
        .mapToDouble(metric)
        .toArray();
  }

  static double median(double[] values) {
    double[] sorted = Arrays.stream(values).sorted().toArray();
    return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
  }

  @SuppressWarnings("AnnotateFormatMethod") // The annotation is not on the class path.
  static String format(String format, Object... arguments) {
    return String.format(Locale.ROOT, format, arguments);
  }
}
