package dev.handofffence.console;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.operator.ScheduleView;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** Lists recurring schedules. */
record SchedulesPage(PageContext context) {

  static final String PATH = "/schedules";

  /** The path to which a search is posted. */
  static final String FORM = "/schedule-search";

  static final String SEARCH = "search";

  private static final String AFTER_NAME = "afterName";
  private static final String AFTER_SCOPE = "afterScope";
  private static final int MAX_ROWS = 100;

  /** Returns the fields that say which schedules are shown. */
  static Map<String, String> search(PageContext context) {
    return context.fields(SEARCH, "status", AFTER_NAME, AFTER_SCOPE);
  }

  ConsoleResponse show() {
    boolean showsScopes = context.showsScopes();
    List<Html> parts = new ArrayList<>(List.of(form(showsScopes)));
    List<ScheduleView> schedules;
    try {
      schedules = list(context.readsPayloads() && !context.field("search").isEmpty());
    } catch (FenceException e) {
      if (e.problem() != Problem.ENCRYPTION_KEY_MISSING) {
        throw e;
      }
      parts.add(
          Html.of(
              "<p>Labels were not searched, because the console lacks the encryption keys.</p>"));
      schedules = list(false);
    }
    parts.add(
        schedules.isEmpty()
            ? Layout.messageBox(
                "plain",
                "No schedules found."
                    + (context.field(SEARCH).isEmpty() ? "" : Labels.CASE_MATTERS))
            : table(schedules, showsScopes));
    if (schedules.size() > MAX_ROWS) {
      Map<String, String> next = search(context);
      next.put(AFTER_NAME, schedules.get(MAX_ROWS - 1).name());
      next.put(AFTER_SCOPE, schedules.get(MAX_ROWS - 1).scope());
      parts.add(Html.of("<p>{}</p>", context.link(context.url(PATH, next), "Next page")));
    }
    return context.page(PATH, "Schedules", Html.of("{}", parts));
  }

  private List<ScheduleView> list(boolean searchesLabels) {
    String text = context.field("search");
    return context
        .operator()
        .schedules()
        .list(
            text,
            searchesLabels ? text : null,
            Arrays.stream(ScheduleView.Status.values())
                .filter(this::isSelected)
                .findAny()
                .orElse(null),
            context.field(AFTER_NAME),
            context.field(AFTER_SCOPE),
            MAX_ROWS + 1);
  }

  private boolean isSelected(ScheduleView.Status status) {
    return Labels.lower(status).equals(context.field("status"));
  }

  private Html form(boolean showsScopes) {
    return Html.of(
        """
        <form class="inline" method="post" action="{}">{}
        <label class="grow">Name{}{} or job type<input name="search" maxlength="200" value="{}"></label>
        <label>Status<select name="status"><option value="">any</option>{}</select></label>
        <button>Filter</button></form>
        """,
        context.path(FORM),
        Html.hidden(context.request().formFields()),
        showsScopes ? ", scope" : "",
        context.readsPayloads() ? ", label of the last job" : "",
        context.field("search"),
        Arrays.stream(ScheduleView.Status.values())
            .map(status ->
                Html.of(
                    "<option{}>{}</option>",
                    isSelected(status) ? " selected" : "",
                    Labels.lower(status)))
            .toList());
  }

  private Html table(List<ScheduleView> schedules, boolean showsScopes) {
    List<String> columns =
        new ArrayList<>(
            List.of("Name", "Job type", "Timing", "Status", "Next run", "Last job", "Skipped"));
    if (context.canOperate()) {
      columns.add("Actions");
    }
    return Html.of(
        "<div class=\"schedules\">{}</div>",
        Layout.table(
            "Schedules",
            columns,
            schedules.stream().limit(MAX_ROWS).map(each -> row(each, showsScopes)).toList()));
  }

  private List<Object> row(ScheduleView schedule, boolean showsScopes) {
    List<Object> cells =
        new ArrayList<>(
            List.of(
                Html.of("{}{}", schedule.name(), Labels.scope(schedule.scope(), showsScopes)),
                schedule.contract(),
                Labels.code(schedule.timing()),
                Html.of("{} {}", status(schedule), schedule.warning()),
                nextRun(schedule),
                schedule
                    .lastWorkId()
                    .map(id ->
                        context.link(
                            WorkPage.PATH + id, schedule.lastRunAt().map(Labels::timestamp))),
                Labels.count(schedule.skippedRuns())));
    if (context.canOperate()) {
      cells.add(new ScheduleForm(context).render(schedule));
    }
    return cells;
  }

  /**
   * The planned time is left out if it may not happen: a pause skips it, and a request can use it
   * up.
   */
  static Html nextRun(ScheduleView schedule) {
    if (schedule.runRequestedAt().isPresent()) {
      return Html.of("{} Waiting for a worker", Labels.badge("caution", "requested"));
    }
    return schedule.status() == ScheduleView.Status.PAUSED
        ? Html.of("None while paused")
        : Labels.timestamp(schedule.nextRunAt());
  }

  static Html status(ScheduleView schedule) {
    return switch (schedule.status()) {
      case ACTIVE -> Labels.badge("succeeded", "active");
      case PAUSED -> Labels.badge("canceled", "paused");
      case OVERDUE ->
          Html.of(
              "{} No worker is enqueueing its jobs. Check that a worker for its job type is active.{}",
              Labels.badge("caution", "overdue"),
              schedule.isDeclared()
                  ? " Delete the schedule only if it was removed from the code."
                  : "");
      case FAILING -> Html.of("{} {}", Labels.badge("caution", "failing"), schedule.error());
    };
  }
}
