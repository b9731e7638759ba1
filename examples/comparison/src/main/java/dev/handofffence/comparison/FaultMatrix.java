package dev.handofffence.comparison;

import dev.handofffence.comparison.Result.Status;
import dev.handofffence.comparison.Scenario.Change;
import dev.handofffence.comparison.Scenario.Fault;
import dev.handofffence.comparison.Scenario.Point;
import dev.handofffence.testing.PostgresServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Produces the tables of docs/comparison.md. To add a row, add a scenario to {@link #ROWS}. */
public final class FaultMatrix {

  private static final String BEGIN = "<!-- begin generated matrix -->\n";
  private static final String END = "<!-- end generated matrix -->";
  private static final List<Scenario> ROWS =
      List.of(
          Scenario.of(Fault.OUTAGE, Point.AT_PROVIDER).with(Change.CUSTOMER_WITHDRAWS),
          Scenario.of(Fault.KILL, Point.BEFORE_WRITE).with(Change.CUSTOMER_WITHDRAWS),
          Scenario.of(Fault.KILL, Point.AFTER_SEND).with(Change.CUSTOMER_WITHDRAWS),
          Scenario.of(Fault.FREEZE, Point.BEFORE_CHECK).with(Change.CUSTOMER_WITHDRAWS),
          Scenario.of(Fault.FREEZE, Point.AFTER_CHECK).with(Change.CUSTOMER_WITHDRAWS),
          Scenario.of(Fault.FREEZE, Point.IN_CONNECT).with(Change.CUSTOMER_WITHDRAWS),
          Scenario.of(Fault.FREEZE, Point.BEFORE_WRITE).with(Change.CUSTOMER_WITHDRAWS),
          Scenario.of(Fault.STALL, Point.AFTER_CHECK).with(Change.CUSTOMER_WITHDRAWS),
          Scenario.of(Fault.LONG_STALL, Point.IN_CONNECT).with(Change.CUSTOMER_WITHDRAWS),
          Scenario.of(Fault.STALL, Point.BEFORE_CHECK).with(Change.TENANT_DISABLED),
          Scenario.of(Fault.FREEZE, Point.AFTER_CHECK).with(Change.TENANT_DISABLED),
          Scenario.of(Fault.KILL, Point.AFTER_SEND).with(Change.TENANT_DISABLED),
          Scenario.of(Fault.OUTAGE, Point.AT_PROVIDER).with(Change.CANCELED),
          Scenario.of(Fault.STALL, Point.AFTER_CHECK).with(Change.CANCELED),
          Scenario.of(Fault.STALL, Point.AFTER_SEND).with(Change.CANCELED),
          Scenario.of(Fault.TIMEOUT, Point.AFTER_SEND).with(Change.CANCELED),
          Scenario.of(Fault.TIMEOUT, Point.AFTER_SEND),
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
   * Replaces the generated tables in the Markdown file {@code page}, and returns the new tables.
   */
  public static String update(Path page, List<Class<? extends Library>> libraries)
      throws IOException {
    String tables;
    try (Harness harness =
        new Harness(
            PostgresServer.startDurable(), libraries, step -> System.out.println("... " + step))) {
      tables = measure(harness);
    }
    String text = Files.readString(page);
    int begin = text.indexOf(BEGIN);
    int end = text.indexOf(END);
    if (begin < 0 || end < begin) {
      throw new IOException(page + " must contain " + BEGIN.strip() + " and " + END);
    }
    Files.writeString(page, text.substring(0, begin) + BEGIN + tables + text.substring(end));
    return tables;
  }

  private static String measure(Harness harness) throws IOException {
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
      results.addAll(harness.run(scenarios, strategies, 1));
    }
    return Stream.of(Style.values())
        .map(style -> table(style, harness.libraries(), results))
        .collect(Collectors.joining("", "", "\n"));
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
        libraries.stream()
            .map(library -> new Strategy(library.getClass(), style))
            .map(
                strategy ->
                    results.stream().filter(r -> r.payment().strategy().equals(strategy)).toList())
            .toList();
    StringBuilder table = new StringBuilder("\n### " + style.heading + "\n\n");
    table.append(line("Fault", libraries.stream().map(Library::name)));
    table.append(line("---", libraries.stream().map(library -> "---")));
    for (Scenario row : ROWS) {
      table.append(line(row.label(), columns.stream().map(column -> cell(column, row))));
    }
    table.append(line("**Wrong**", columns.stream().map(column -> count(column, Result::isWrong))));
    Predicate<Result> needsOperator = result -> result.status() == Status.NEEDS_OPERATOR;
    table.append(
        line("**Need an operator**", columns.stream().map(column -> count(column, needsOperator))));
    return table.toString();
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

  private static String count(List<Result> column, Predicate<Result> condition) {
    Map<Boolean, Long> byKeys =
        column.stream()
            .filter(condition)
            .collect(
                Collectors.partitioningBy(
                    result -> result.payment().scenario().honorsKeys(), Collectors.counting()));
    return "%s / %s of %s".formatted(byKeys.get(false), byKeys.get(true), column.size() / 2);
  }

  private static String line(String label, Stream<String> cells) {
    return cells.collect(Collectors.joining(" | ", "| " + label + " | ", " |\n"));
  }
}
