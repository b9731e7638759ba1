package dev.handofffence.comparison;

import dev.handofffence.comparison.Scenario.Change;
import dev.handofffence.comparison.Scenario.Fault;
import dev.handofffence.comparison.Scenario.Point;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Produces the tables of docs/comparison.md. To add a row, add a scenario to {@link #ROWS}. */
final class FaultMatrix {

  private static final String BEGIN = "<!-- begin generated matrix -->\n";
  private static final String END = "<!-- end generated matrix -->";
  private static final List<Strategy> COLUMNS = List.of(Strategy.values());
  private static final List<Scenario> ROWS =
      List.of(
          Scenario.of(Fault.FREEZE, Point.BEFORE_CHECK),
          Scenario.of(Fault.FREEZE, Point.AFTER_CHECK),
          Scenario.of(Fault.FREEZE, Point.IN_SEND),
          Scenario.of(Fault.FREEZE, Point.AFTER_SEND),
          Scenario.of(Fault.KILL, Point.BEFORE_CHECK),
          Scenario.of(Fault.KILL, Point.AFTER_CHECK),
          Scenario.of(Fault.KILL, Point.IN_SEND),
          Scenario.of(Fault.KILL, Point.AFTER_SEND),
          Scenario.of(Fault.TIMEOUT, Point.AFTER_SEND),
          Scenario.of(Fault.FREEZE, Point.BEFORE_CHECK).with(Change.CUSTOMER_WITHDRAWS),
          Scenario.of(Fault.FREEZE, Point.AFTER_CHECK).with(Change.CUSTOMER_WITHDRAWS),
          Scenario.of(Fault.STALL, Point.AFTER_CHECK).with(Change.CUSTOMER_WITHDRAWS),
          Scenario.of(Fault.FREEZE, Point.IN_SEND).with(Change.CUSTOMER_WITHDRAWS),
          Scenario.of(Fault.KILL, Point.AFTER_SEND).with(Change.CUSTOMER_WITHDRAWS),
          Scenario.of(Fault.STALL, Point.BEFORE_CHECK).with(Change.TENANT_DISABLED),
          Scenario.of(Fault.FREEZE, Point.AFTER_CHECK).with(Change.TENANT_DISABLED),
          Scenario.of(Fault.KILL, Point.AFTER_SEND).with(Change.TENANT_DISABLED),
          Scenario.of(Fault.KILL, Point.BEFORE_CHECK).with(Change.KEY_EXPIRES),
          Scenario.of(Fault.KILL, Point.AFTER_SEND).with(Change.KEY_EXPIRES),
          Scenario.of(Fault.KILL, Point.BEFORE_CHECK).with(Change.FAILOVER),
          Scenario.of(Fault.KILL, Point.AFTER_SEND).with(Change.FAILOVER));

  private FaultMatrix() {}

  /**
   * Tests every implementation of the payment job ({@link Strategy}) against every fault ({@link
   * Scenario}). Replaces the generated tables in the Markdown file {@code page}, and returns the
   * new tables.
   */
  static String update(Path page, Harness harness) throws IOException {
    String tables = measure(harness);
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
    List<Result> kills = Quickstart.runKills(harness, COLUMNS);
    List<Result> cells = new ArrayList<>();
    var runs =
        ROWS.stream()
            .flatMap(row -> Stream.of(row, row.withKeys(true)))
            .collect(
                Collectors.groupingBy(
                    FaultMatrix::runGroup, LinkedHashMap::new, Collectors.toList()));
    for (List<Scenario> scenarios : runs.values()) {
      cells.addAll(harness.run(scenarios, COLUMNS, 1));
    }

    // In the page's legend, H marks payments that need a human operator.
    return table(cells, false)
        + line(
            "the quickstart's " + Quickstart.PAYMENTS + " payments: charged twice / H",
            COLUMNS.stream()
                .map(s -> Totals.of(s, kills))
                .map(t -> t.chargedTwice() + " / " + t.needOperator()))
        + table(cells, true)
        + "\n";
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
    return row.fault() == Fault.FREEZE ? Fault.FREEZE : Fault.KILL;
  }

  private static String table(List<Result> cells, boolean honorsKeys) {
    StringBuilder table =
        new StringBuilder(
            "\n### Provider " + (honorsKeys ? "with" : "without") + " idempotency keys\n\n");
    table.append(line("fault", COLUMNS.stream().map(s -> s.name().toLowerCase(Locale.ROOT))));
    table.append(line("---", COLUMNS.stream().map(s -> "---")));
    for (Scenario row : ROWS) {
      table.append(
          line(
              row.label(),
              cells.stream()
                  .filter(r -> r.payment().scenario().equals(row.withKeys(honorsKeys)))
                  .map(Result::cell)));
    }
    return table.toString();
  }

  private static String line(String label, Stream<String> cells) {
    return cells.collect(Collectors.joining(" | ", "| " + label + " | ", " |\n"));
  }
}
