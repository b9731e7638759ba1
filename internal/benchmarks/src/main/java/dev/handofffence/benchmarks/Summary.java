package dev.handofffence.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The chart and the tables in performance.md. Their figures are copied from the tables in
 * benchmarks.md, so the two pages agree even if a run measures only one scenario. What has not been
 * measured is left out.
 */
final class Summary {

  static final Section SECTION = new Section("summary");
  static final Section SIZING = new Section(Scenario.SIZING.key());
  static final String CHART = "images/payments.svg";

  private static final String PAID = "Orders paid per second";
  private static final String RATE = "Jobs/s";
  private static final String CPU = "Database CPU per payment (ms)";
  private static final String SERVER_CPU = "Server CPU (ms/job)";

  private static final Source PEERS = new Source(PeerThroughput.SECTION, "");

  /** The payment under full load, preferably from the table that has every library. */
  private static final List<Source> FULL_LOAD = List.of(PEERS, Source.of(Workload.PAYMENT));

  /** No row may be a win that comes from more threads, such as those of the "defaults" tables. */
  private static final List<Row> ROWS =
      List.of(
          new Row(
              "200 ms provider, a concurrency of 200 on both",
              PAID,
              RATE,
              List.of(Source.of(Workload.SLOW_PROVIDER))),
          new Row("Full load", PAID, RATE, FULL_LOAD),
          new Row("Full load", "p99 of a payment (ms)", "p99 (ms)", FULL_LOAD),
          new Row("Full load", CPU, SERVER_CPU, FULL_LOAD),
          new Row(
              "Full load, batch callback",
              PAID,
              RATE,
              List.of(
                  new Source(
                      PeerThroughput.SECTION,
                      "",
                      PeerThroughput.Entrant.FENCE_BATCH.title(),
                      Library.DB_SCHEDULER.title),
                  Source.of(Workload.BATCH_PAYMENT))),
          Row.ofSets("Full load, batch authorization and callback", Library.DB_SCHEDULER),
          Row.ofSets("The same, with set-based SQL on both", Library.DB_SCHEDULER_SETS),
          Row.of("Default settings, slow completion callback", Scenario.SLOW_CALLBACK),
          Row.of("A request enqueues a payment", Scenario.CHECKOUT));

  private Summary() {}

  /** Updates the summary if {@code page} is the one that it summarizes. */
  static void update(Path page) throws IOException {
    Path summary = page.resolveSibling("../performance.md");
    if (page.endsWith("benchmarks.md") && Files.exists(summary)) {
      String details = Files.readString(page);
      Files.createDirectories(summary.resolveSibling("images"));
      Files.writeString(summary.resolveSibling(CHART), chart(details));
      String text = SECTION.replace(Files.readString(summary), markdown(details));
      Files.writeString(summary, SIZING.replace(text, sizing(details)));
    }
  }

  static String chart(String details) {
    List<Chart.Bar> bars =
        FULL_LOAD.stream()
            .map(source -> bars(details, source))
            .filter(found -> !found.isEmpty())
            .findFirst()
            .orElse(List.of());
    return Chart.svg(
        PAID + "; higher is better.",
        List.of(new Chart.Group("Full load, with a provider that responds immediately", bars)));
  }

  private static List<Chart.Bar> bars(String details, Source source) {
    return Stream.of(PeerThroughput.Entrant.values())
        .map(PeerThroughput.Entrant::title)
        .flatMap(title ->
            source
                .figure(details, title, RATE)
                .map(rate -> new Chart.Bar(title, Double.parseDouble(rate.replace(",", ""))))
                .stream())
        .toList();
  }

  static String markdown(String details) {
    return "![Orders paid per second under full load, by library]("
        + CHART
        + ")\n\n"
        + "| Situation | Measure | Handoff Fence | db-scheduler |\n| --- | --- | ---: | ---: |\n"
        + ROWS.stream().flatMap(row -> row.markdown(details).stream()).collect(Collectors.joining())
        + delays(details);
  }

  /** Returns the first four figures of the scenario, with a column for each contender. */
  static String sizing(String details) {
    Source source = new Source(SIZING, "");
    List<Contender> contenders =
        List.of(Contender.FENCE, Contender.DB_SCHEDULER, Contender.DEFAULT_DB_SCHEDULER);
    var table = new StringBuilder("| Measure |");
    contenders.forEach(contender -> table.append(" " + contender.title + " |"));
    table.append("\n| --- |").append(" ---: |".repeat(contenders.size())).append("\n");
    for (String measure : Scenario.SIZING.kind.columns.subList(0, 4)) {
      table.append("| " + measure + " |");
      for (Contender contender : contenders) {
        table.append(" " + source.figure(details, contender.title, measure).orElse("n/a") + " |");
      }
      table.append("\n");
    }
    return table.toString();
  }

  private static String delays(String details) {
    String table =
        PeerDelay.SECTION
            .read(details)
            .lines()
            .filter(line -> line.startsWith("|"))
            .map(line -> line + "\n")
            .collect(Collectors.joining());
    return table.isEmpty()
        ? ""
        : "\nThe delay from the commit of an order to its charge, with default settings and light load:\n\n"
            + table;
  }

  /**
   * Rows of a table in benchmarks.md.
   *
   * @param prefix the cells before the library's name
   * @param fence the name of the row that stands for Handoff Fence
   * @param peer the name of the row that stands for db-scheduler
   */
  private record Source(Section section, String prefix, String fence, String peer) {

    Source(Section section, String prefix) {
      this(section, prefix, Library.FENCE.title, Library.DB_SCHEDULER.title);
    }

    static Source of(Workload workload) {
      return new Source(Report.SECTION, workload.title + " | ");
    }

    Optional<String> figure(String details, String library, String column) {
      for (String table : section.read(details).split("\\n\\r?\\n", -1)) {
        List<String> lines = table.lines().toList();
        for (String line : lines) {
          if (line.startsWith("| " + prefix + library + " |")) {
            return Optional.of(cells(line).get(cells(lines.get(0)).indexOf(column)));
          }
        }
      }
      return Optional.empty();
    }

    private static List<String> cells(String line) {
      return Stream.of(line.split("\\|", -1)).map(String::strip).toList();
    }
  }

  /** A row of the summary. Both of its figures come from the first source that has them. */
  private record Row(String situation, String measure, String column, List<Source> sources) {

    static Row of(String situation, Scenario scenario) {
      String column = scenario.kind.columns.get(0);
      var source =
          new Source(new Section(scenario.key()), "", Library.FENCE.title, scenario.last().title);
      return new Row(situation, column, column, List.of(source));
    }

    static Row ofSets(String situation, Library peer) {
      String prefix = Workload.SET_PAYMENT.title + " | ";
      var source = new Source(SetPayments.SECTION, prefix, Library.FENCE.title, peer.title);
      return new Row(situation, PAID, RATE, List.of(source));
    }

    Optional<String> markdown(String details) {
      for (Source source : sources) {
        Optional<String> fence = source.figure(details, source.fence, column);
        Optional<String> peer = source.figure(details, source.peer, column);
        if (fence.isPresent() && peer.isPresent()) {
          return Optional.of(
              Report.format(
                  "| %s | %s | %s | %s |\n", situation, measure, fence.get(), peer.get()));
        }
      }
      return Optional.empty();
    }
  }
}
