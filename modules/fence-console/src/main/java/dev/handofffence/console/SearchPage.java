package dev.handofffence.console;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkView;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** The job search. */
final class SearchPage {

  /** Kept small because each listed job reads about 20 database pages. */
  private static final int DEFAULT_LIMIT = 25;

  private static final int MAX_LIMIT = 1_000;
  private static final String MORE = "more";

  private static final List<String> COLUMNS =
      List.of("Key", "Scope", "Contract", "State", "Reason", "Attempt", "Changed");

  private final PageContext context;
  private final Selection selection;
  private final int limit;

  SearchPage(PageContext context) {
    this.context = context;
    this.selection = Selection.of(context.request());
    this.limit = context.request().parameter(MORE).isPresent() ? MAX_LIMIT : DEFAULT_LIMIT;
  }

  ConsoleResponse show() {
    List<WorkView> found;
    try {
      found = context.operator().list(selection.filter(context.operator()), limit);
    } catch (FenceException e) {
      if (e.problem() != Problem.INVALID_REQUEST) {
        throw e;
      }
      return context.page(
          400,
          "/work",
          "Jobs",
          Html.of("{}{}", form(), Layout.notice("bad", String.valueOf(e.getMessage()))));
    }
    if (found.size() == 1 && !selection.get(Selection.KEY).isEmpty()) {
      return ConsoleResponse.redirect(context.path(WorkPage.PATH + found.get(0).workId()));
    }
    return context.page("/work", "Jobs", Html.of("{}{}", form(), results(found)));
  }

  private Html form() {
    return Html.of(
        """
        <form class="search" method="get" action="{}" role="search">
        <label class="wide">Key or ID<input type="search" name="q" value="{}" placeholder="order-4711"></label>
        <label>Scope<input name="scope" value="{}"></label>
        <label>Contract<input name="contract" value="{}"></label>
        <label>State<select name="state">{}</select></label>
        <label>Code or reason<input name="code" value="{}"></label>
        <label>Changed<select name="since">{}</select></label>
        <button>Find</button>
        </form>
        """,
        context.path("/work"),
        selection.get(Selection.KEY),
        selection.get(Selection.SCOPE),
        selection.get(Selection.CONTRACT),
        options(Selection.STATE, "any", Arrays.stream(WorkState.values()).map(Labels::lower)),
        selection.get(Selection.CODE),
        options(Selection.SINCE, "at any time", Selection.TIMES.keySet().stream()));
  }

  private List<Html> options(String name, String any, Stream<String> values) {
    String chosen = selection.get(name);
    return Stream.concat(Stream.of(""), values)
        .map(
            value ->
                Html.of(
                    "<option value=\"{}\"{}>{}</option>",
                    value,
                    value.equals(chosen) ? Html.of(" selected") : Html.EMPTY,
                    value.isEmpty() ? any : name.equals(Selection.SINCE) ? "last " + value : value))
        .toList();
  }

  private Html results(List<WorkView> found) {
    if (found.isEmpty()) {
      return Layout.notice("plain", "No jobs match.");
    }
    boolean canOperate = context.canOperate() && !selection.isEmpty();
    return Html.of(
        "<p>{}{}</p>{}{}",
        number(found.size()),
        canOperate ? Html.of(". <a href=\"#actions\">Apply an action to all matches</a>") : ".",
        Layout.table("Jobs", COLUMNS, found.stream().map(this::row).toList()),
        canOperate ? new BulkActionPage(context).form() : Html.EMPTY);
  }

  private Html number(int found) {
    if (found < limit) {
      return Html.of("{}", Labels.count(found, "job matches", "jobs match"));
    } else if (limit == MAX_LIMIT) {
      return Html.of("The newest {} matches", MAX_LIMIT);
    }
    String all = context.path("/work") + "?" + selection.query() + "&" + MORE + "=1";
    return Html.of(
        "The newest {} matches (<a href=\"{}\">show up to {}</a>)", DEFAULT_LIMIT, all, MAX_LIMIT);
  }

  private List<Object> row(WorkView work) {
    return List.of(
        Html.of(
            "<a href=\"{}\">{}</a>",
            context.path(WorkPage.PATH + work.workId()),
            Labels.shortened(work.key())),
        work.scope(),
        work.contractName(),
        Labels.state(work.state()),
        work.suspendReason()
            .map(Labels::lower)
            .or(work::code)
            .map(Labels::reason)
            .orElse(Html.EMPTY),
        Labels.attempts(work),
        Labels.timestamp(work.changedAt()));
  }
}
