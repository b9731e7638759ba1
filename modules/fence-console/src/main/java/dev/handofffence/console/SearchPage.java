package dev.handofffence.console;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkView;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** Finds Work by what people know of it. */
final class SearchPage {

  /** Each Work that is listed costs the database some twenty pages. */
  private static final int FIRST = 25;

  private static final int MOST = 1_000;
  private static final String MORE = "more";

  private static final List<String> COLUMNS =
      List.of("Key", "Scope", "Contract", "State", "Why", "Attempt", "Changed");

  private final PageContext desk;
  private final Selection selection;
  private final int limit;

  SearchPage(PageContext desk) {
    this.desk = desk;
    this.selection = Selection.of(desk.request());
    this.limit = desk.request().parameter(MORE).isPresent() ? MOST : FIRST;
  }

  ConsoleResponse show() {
    List<WorkView> found;
    try {
      found = desk.operator().list(selection.filter(desk.operator()), limit);
    } catch (FenceException e) {
      if (e.problem() != Problem.INVALID_REQUEST) {
        throw e;
      }
      return desk.page(
          400,
          "/work",
          "Work",
          Html.of("{}{}", form(), Layout.notice("bad", "Nothing can have such a key or scope.")));
    }
    if (found.size() == 1 && !selection.get(Selection.KEY).isEmpty()) {
      return ConsoleResponse.redirect(desk.path(WorkPage.PATH + found.get(0).workId()));
    }
    return desk.page("/work", "Work", Html.of("{}{}", form(), results(found)));
  }

  private Html form() {
    return Html.of(
        """
        <form class="search" method="get" action="{}" role="search">
        <label class="wide">Key or id<input type="search" name="q" value="{}" placeholder="order-4711"></label>
        <label>Scope<input name="scope" value="{}"></label>
        <label>Contract<input name="contract" value="{}"></label>
        <label>State<select name="state">{}</select></label>
        <label>Code or reason<input name="code" value="{}"></label>
        <label>Changed<select name="since">{}</select></label>
        <button>Find</button>
        </form>
        """,
        desk.path("/work"),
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
                    value.equals(chosen) ? Html.of(" selected") : Html.NOTHING,
                    value.isEmpty() ? any : name.equals(Selection.SINCE) ? "last " + value : value))
        .toList();
  }

  private Html results(List<WorkView> found) {
    if (found.isEmpty()) {
      return Layout.notice("plain", "No Work matches.");
    }
    boolean mayDecide = desk.mayDecide() && !selection.isEmpty();
    return Html.of(
        "<p>{}{}</p>{}{}",
        number(found.size()),
        mayDecide ? Html.of(". <a href=\"#decide\">Decide about all that match</a>") : ".",
        Layout.table("Work", COLUMNS, found.stream().map(this::row).toList()),
        mayDecide ? new BulkActionPage(desk).form() : Html.NOTHING);
  }

  private Html number(int found) {
    if (found < limit) {
      return Html.of("{}", Labels.count(found, "Work matches", "Works match"));
    } else if (limit == MOST) {
      return Html.of("The last {} that match", MOST);
    }
    String all = desk.path("/work") + "?" + selection.query() + "&" + MORE + "=1";
    return Html.of("The last {} that match (<a href=\"{}\">show up to {}</a>)", FIRST, all, MOST);
  }

  private List<Object> row(WorkView work) {
    return List.of(
        Html.of(
            "<a href=\"{}\">{}</a>",
            desk.path(WorkPage.PATH + work.workId()),
            Labels.shortened(work.key())),
        work.scope(),
        work.contractName(),
        Labels.state(work.state()),
        work.suspendReason()
            .map(Labels::lower)
            .or(work::code)
            .map(Labels::why)
            .orElse(Html.NOTHING),
        Labels.attempts(work),
        Labels.moment(work.changedAt()));
  }
}
