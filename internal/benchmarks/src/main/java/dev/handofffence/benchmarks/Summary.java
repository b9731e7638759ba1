package dev.handofffence.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The table in performance.md. Its figures are copied from the tables in benchmarks.md, so the two
 * pages agree even if a run measures only one scenario.
 */
final class Summary {

  static final Section SECTION = new Section("summary");

  private static final String PAID = "Orders paid per second";

  private static final List<Row> ROWS =
      List.of(
          scenario("A request enqueues a payment", Scenario.CHECKOUT),
          new Row(
              "Light load: five payments per second",
              "Database CPU per payment (ms)",
              Report.SECTION,
              "| ",
              "Server CPU (ms/job)"),
          scenario("Default settings, slow provider", Scenario.DEFAULTS_10MS),
          scenario("Default settings, slow completion callback", Scenario.SLOW_CALLBACK),
          workload("Full load", Workload.PAYMENT),
          workload("Full load, provider without idempotency keys", Workload.KEYLESS_PAYMENT),
          workload("Full load, batch callback", Workload.BATCH_PAYMENT));

  private Summary() {}

  /** Updates the summary if {@code page} is the one that it summarizes. */
  static void update(Path page) throws IOException {
    Path summary = page.resolveSibling("performance.md");
    if (page.endsWith("benchmarks.md") && Files.exists(summary)) {
      Files.writeString(
          summary, SECTION.replace(Files.readString(summary), markdown(Files.readString(page))));
    }
  }

  static String markdown(String details) {
    return "| Situation | Measure | Handoff Fence | db-scheduler |\n| --- | --- | ---: | ---: |\n"
        + ROWS.stream().map(row -> row.markdown(details)).collect(Collectors.joining());
  }

  private static Row scenario(String situation, Scenario scenario) {
    String column = scenario.kind.columns.get(0);
    return new Row(situation, column, new Section(scenario.key()), "| ", column);
  }

  private static Row workload(String situation, Workload workload) {
    return new Row(situation, PAID, Report.SECTION, "| " + workload.title + " | ", "Jobs/s");
  }

  /** A row of the summary. In the detailed table, {@code prefix} precedes the library's name. */
  private record Row(
      String situation, String measure, Section section, String prefix, String column) {

    String markdown(String details) {
      return Report.format(
          "| %s | %s | %s | %s |\n",
          situation,
          measure,
          figure(details, Library.FENCE),
          figure(details, Library.DB_SCHEDULER));
    }

    private String figure(String details, Library library) {
      for (String table : section.read(details).split("\\n\\r?\\n", -1)) {
        List<String> lines = table.lines().toList();
        for (String line : lines) {
          if (line.startsWith(prefix + library.title + " |")) {
            return cells(line).get(cells(lines.get(0)).indexOf(column));
          }
        }
      }
      return "not measured";
    }

    private static List<String> cells(String line) {
      return Stream.of(line.split("\\|", -1)).map(String::strip).toList();
    }
  }
}
