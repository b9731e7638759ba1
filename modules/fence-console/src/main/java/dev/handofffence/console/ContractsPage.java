package dev.handofffence.console;

import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.tools.WorkCount;
import dev.handofffence.tools.WorkStatistics;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Shows job counts by contract and status. */
final class ContractsPage {

  private static final List<DisplayStatus> STATES =
      Stream.of(DisplayStatus.values())
          .filter(status -> status != DisplayStatus.SUCCEEDED)
          .toList();

  private final PageContext context;

  ContractsPage(PageContext context) {
    this.context = context;
  }

  ConsoleResponse show() {
    Map<String, List<WorkCount>> contracts =
        context.operator().tools().counts().stream()
            .collect(Collectors.groupingBy(WorkCount::contract, TreeMap::new, Collectors.toList()));
    // A contract whose jobs have all succeeded has no counts, but still gets a row.
    context
        .operator()
        .tools()
        .statistics(WorkStatistics.Period.HOUR)
        .contracts()
        .forEach(name -> contracts.putIfAbsent(name, List.of()));
    if (contracts.isEmpty()) {
      return context.page(
          "/contracts", "Job types", Layout.messageBox("plain", "No job has been enqueued yet."));
    }
    List<String> columns = new ArrayList<>(List.of("Job type"));
    STATES.forEach(state -> columns.add(Labels.capitalized(state)));

    List<List<Object>> rows = new ArrayList<>();
    contracts.forEach((name, counts) -> rows.add(row(name, counts)));
    return context.page(
        "/contracts",
        "Job types",
        Html.of(
            "<p>Succeeded jobs are not counted here. Select a job type to see its throughput.</p>{}",
            Layout.table("Job types", columns, rows)));
  }

  private List<Object> row(String contract, List<WorkCount> counts) {
    List<Object> cells =
        new ArrayList<>(
            List.of(
                context.link(
                    "/?period=hour" + OverviewPage.parameter("contract", contract), contract)));
    for (DisplayStatus state : STATES) {
      long number =
          counts.stream()
              .filter(count -> count.status() == state)
              .mapToLong(WorkCount::count)
              .sum();
      cells.add(
          number == 0
              ? Html.of("<span class=\"none\">0</span>")
              : Html.of(
                  "<a class=\"{}\" href=\"{}\">{}</a>",
                  state == DisplayStatus.NEEDS_DECISION ? "state urgent" : "",
                  context.path(SearchCriteria.of(contract, state, "").url(context, "/work")),
                  Labels.count(number)));
    }
    return cells;
  }
}
