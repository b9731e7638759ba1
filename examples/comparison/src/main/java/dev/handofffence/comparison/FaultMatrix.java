package dev.handofffence.comparison;

import dev.handofffence.comparison.Result.Status;
import dev.handofffence.comparison.Scenario.Change;
import dev.handofffence.comparison.Scenario.Fault;
import dev.handofffence.comparison.Scenario.Point;
import dev.handofffence.testing.PostgresServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Produces the tables of the comparison. To add a row, add a scenario to {@link #ROWS}. */
public final class FaultMatrix {

  private static final String BEGIN = "<!-- begin generated matrix -->\n";
  private static final String END = "<!-- end generated matrix -->";
  private static final List<Scenario> ROWS =
      List.of(
          Scenario.of(Fault.OUTAGE, Point.AT_PROVIDER).with(Change.CUSTOMER_REVOKES),
          Scenario.of(Fault.KILL, Point.BEFORE_WRITE).with(Change.CUSTOMER_REVOKES),
          Scenario.of(Fault.KILL, Point.AFTER_SEND).with(Change.CUSTOMER_REVOKES),
          Scenario.of(Fault.FREEZE, Point.BEFORE_CHECK).with(Change.CUSTOMER_REVOKES),
          Scenario.of(Fault.FREEZE, Point.AFTER_CHECK).with(Change.CUSTOMER_REVOKES),
          Scenario.of(Fault.FREEZE, Point.IN_CONNECT).with(Change.CUSTOMER_REVOKES),
          Scenario.of(Fault.FREEZE, Point.BEFORE_WRITE).with(Change.CUSTOMER_REVOKES),
          Scenario.of(Fault.DISCONNECT, Point.BEFORE_WRITE).with(Change.CUSTOMER_REVOKES),
          Scenario.of(Fault.STALL, Point.AFTER_CHECK).with(Change.CUSTOMER_REVOKES),
          Scenario.of(Fault.STALL, Point.IN_CONNECT).with(Change.CUSTOMER_REVOKES),
          Scenario.of(Fault.STALL, Point.BEFORE_WRITE).with(Change.CUSTOMER_REVOKES),
          Scenario.of(Fault.STALL, Point.AT_PROVIDER).with(Change.CUSTOMER_REVOKES),
          Scenario.of(Fault.LONG_STALL, Point.IN_CONNECT).with(Change.CUSTOMER_REVOKES),
          Scenario.of(Fault.LONG_LAG, Point.AFTER_SEND).with(Change.CUSTOMER_REVOKES),
          Scenario.of(Fault.STALL, Point.BEFORE_CHECK).with(Change.TENANT_DISABLED),
          Scenario.of(Fault.FREEZE, Point.AFTER_CHECK).with(Change.TENANT_DISABLED),
          Scenario.of(Fault.KILL, Point.AFTER_SEND).with(Change.TENANT_DISABLED),
          Scenario.of(Fault.OUTAGE, Point.AT_PROVIDER).with(Change.CANCELED),
          Scenario.of(Fault.STALL, Point.AFTER_CHECK).with(Change.CANCELED),
          Scenario.of(Fault.STALL, Point.AFTER_SEND).with(Change.CANCELED),
          Scenario.of(Fault.TIMEOUT, Point.AFTER_SEND).with(Change.CANCELED),
          Scenario.of(Fault.TIMEOUT, Point.AFTER_SEND),
          Scenario.of(Fault.LAG, Point.AFTER_SEND),
          Scenario.of(Fault.LONG_LAG, Point.AFTER_SEND),
          Scenario.of(Fault.KILL, Point.BEFORE_CHECK),
          Scenario.of(Fault.KILL, Point.AFTER_CHECK),
          Scenario.of(Fault.KILL, Point.BEFORE_WRITE),
          Scenario.of(Fault.KILL, Point.AFTER_SEND),
          Scenario.of(Fault.FREEZE, Point.BEFORE_CHECK),
          Scenario.of(Fault.FREEZE, Point.AFTER_CHECK),
          Scenario.of(Fault.FREEZE, Point.IN_CONNECT),
          Scenario.of(Fault.FREEZE, Point.BEFORE_WRITE),
          Scenario.of(Fault.FREEZE, Point.AFTER_SEND),
          Scenario.of(Fault.DISCONNECT, Point.AFTER_CHECK),
          Scenario.of(Fault.DISCONNECT, Point.IN_CONNECT),
          Scenario.of(Fault.DISCONNECT, Point.BEFORE_WRITE),
          Scenario.of(Fault.DISCONNECT, Point.AFTER_SEND),
          Scenario.of(Fault.KILL, Point.AFTER_SEND).with(Change.KEY_EXPIRES),
          Scenario.of(Fault.KILL, Point.BEFORE_CHECK).with(Change.FAILOVER),
          Scenario.of(Fault.KILL, Point.AFTER_SEND).with(Change.FAILOVER));

  private FaultMatrix() {}

  /**
   * Tests every implementation of the payment job against every fault, on a temporary database.
   * Writes the complete tables to examples/comparison/README.md and their totals to
   * docs/comparison.md, and returns the complete tables.
   */
  public static String update(Path repository, List<Class<? extends Library>> libraries)
      throws IOException {
    String tables;
    String totals;
    try (Progress progress =
            new Progress(step -> System.out.println("... " + step), Duration.ofSeconds(30));
        Harness harness = new Harness(PostgresServer.startDurableForDemo(), libraries, progress)) {
      List<Library> all = harness.libraries();
      List<Result> results = measure(harness);
      tables =
          Stream.of(Style.values())
              .map(style -> table(style, all, results))
              .collect(Collectors.joining());
      totals =
          totals("Wrong outcomes", Result::isWrong, all, results)
              + totals("Payments charged twice", Result::isDuplicate, all, results)
              + totals("Payments that need an operator", FaultMatrix::needsOperator, all, results);
    }
    write(repository.resolve("examples/comparison/README.md"), tables);
    write(repository.resolve("docs/comparison.md"), totals);
    return tables;
  }

  private static void write(Path page, String tables) throws IOException {
    String text = Files.readString(page);
    int begin = text.indexOf(BEGIN);
    int end = text.indexOf(END);
    if (begin < 0 || end < begin) {
      throw new IOException(page + " must contain " + BEGIN.strip() + " and " + END);
    }
    Files.writeString(page, text.substring(0, begin) + BEGIN + tables + "\n" + text.substring(end));
  }

  private static List<Result> measure(Harness harness) {
    List<Strategy> strategies =
        harness.libraries().stream()
            .flatMap(
                each -> each.styles().stream().map(style -> new Strategy(each.getClass(), style)))
            .toList();
    List<Result> results = new ArrayList<>();
    var runs =
        ROWS.stream()
            .flatMap(row -> Stream.of(row, row.withKeys(true)))
            .collect(
                Collectors.groupingBy(
                    FaultMatrix::runGroup, LinkedHashMap::new, Collectors.toList()));
    for (List<Scenario> scenarios : runs.values()) {
      results.addAll(harness.run(scenarios, strategies, Load.ALL_AT_ONCE));
    }
    return results;
  }

  /**
   * Returns the value by which scenarios are grouped. All scenarios of a group run in one call of
   * {@link Harness#run}. The groups run in the order of {@link #ROWS}. That list ends with the
   * failover scenarios, because a failover also affects jobs that are enqueued later.
   */
  private static Enum<?> runGroup(Scenario row) {
    if (row.change().isGlobal()) {
      return row.change();
    }
    return row.fault().stopsProcess() ? row.fault() : Fault.KILL;
  }

  private static String table(Style style, List<Library> all, List<Result> results) {
    List<Library> libraries = all.stream().filter(each -> each.styles().contains(style)).toList();
    List<List<Result>> columns =
        libraries.stream().map(library -> column(library, style, results)).toList();
    StringBuilder table = header(style.heading, "Fault", libraries);
    for (Scenario row : ROWS) {
      table.append(line(row.label(), columns.stream().map(column -> cell(column, row))));
    }
    table.append(
        line(
            "**Wrong**" + outOf(all),
            columns.stream().map(column -> count(column, all, Result::isWrong))));
    table.append(
        line(
            "**Charged twice**" + outOf(all),
            columns.stream().map(column -> count(column, all, Result::isDuplicate))));
    table.append(
        line(
            "**Need an operator**" + outOf(all),
            columns.stream().map(column -> count(column, all, FaultMatrix::needsOperator))));
    return table.toString();
  }

  /** Counts the results that meet a condition, with one row for each style. */
  private static String totals(
      String heading, Predicate<Result> condition, List<Library> libraries, List<Result> results) {
    StringBuilder table = header(heading + outOf(libraries), "Job", libraries);
    for (Style style : Style.values()) {
      Stream<String> cells =
          libraries.stream()
              .map(library -> column(library, style, results))
              .map(column -> column.isEmpty() ? "-" : count(column, libraries, condition));
      table.append(line(style.heading, cells));
    }
    return table.toString();
  }

  private static StringBuilder header(String heading, String firstColumn, List<Library> libraries) {
    return new StringBuilder("\n### " + heading + "\n\n")
        .append(line(firstColumn, libraries.stream().map(Library::name)))
        .append(line("---", libraries.stream().map(library -> "---")));
  }

  private static List<Result> column(Library library, Style style, List<Result> results) {
    Strategy strategy = new Strategy(library.getClass(), style);
    return results.stream().filter(r -> r.payment().strategy().equals(strategy)).toList();
  }

  private static boolean needsOperator(Result result) {
    return result.status() == Status.NEEDS_OPERATOR;
  }

  /** Shows the result without idempotency keys, followed by the one with keys if it differs. */
  private static String cell(List<Result> column, Scenario row) {
    List<String> cells =
        column.stream()
            .filter(result -> result.payment().scenario().withKeys(false).equals(row))
            .map(Result::cell)
            .distinct()
            .toList();
    return cells.isEmpty() ? "-" : String.join(" / ", cells);
  }

  /** Totals are comparable only over the faults that every library runs. */
  private static boolean isCounted(Scenario row, List<Library> all) {
    return all.stream().allMatch(library -> library.supports(row.change()));
  }

  private static String outOf(List<Library> all) {
    return ", out of " + ROWS.stream().filter(row -> isCounted(row, all)).count();
  }

  private static String count(List<Result> column, List<Library> all, Predicate<Result> condition) {
    Map<Boolean, Long> byKeys =
        column.stream()
            .filter(result -> isCounted(result.payment().scenario(), all))
            .filter(condition)
            .collect(
                Collectors.partitioningBy(
                    result -> result.payment().scenario().honorsKeys(), Collectors.counting()));
    return byKeys.get(false) + " / " + byKeys.get(true);
  }

  private static String line(String label, Stream<String> cells) {
    return cells.collect(Collectors.joining(" | ", "| " + label + " | ", " |\n"));
  }
}
