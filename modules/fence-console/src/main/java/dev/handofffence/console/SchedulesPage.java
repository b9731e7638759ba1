package dev.handofffence.console;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.operator.ScheduleView;
import dev.handofffence.operator.WorkOperator;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Lists recurring schedules, and runs, pauses, resumes or deletes one. */
final class SchedulesPage {
  private static final String PATH = "/schedules";
  private static final int MAX_ROWS = 100;

  private final PageContext context;

  SchedulesPage(PageContext context) {
    this.context = context;
  }

  ConsoleResponse show() {
    return show(Html.EMPTY);
  }

  private ConsoleResponse show(Html message) {
    List<ScheduleView> schedules =
        context.operator().schedules().list(context.field("search"), MAX_ROWS);
    List<Html> parts = new ArrayList<>(List.of(message, search()));
    if (schedules.isEmpty()) {
      parts.add(Layout.messageBox("plain", "No schedules found."));
    } else {
      parts.add(
          Layout.table(
              "Schedules",
              List.of(
                  "Name",
                  "Scope",
                  "Contract",
                  "Timing",
                  "Status",
                  "Next run",
                  "Last job",
                  "Skipped"),
              schedules.stream().map(this::row).toList()));
      if (schedules.size() == MAX_ROWS) {
        parts.add(
            Layout.messageBox(
                "plain",
                "Showing the " + MAX_ROWS + " that are due first. Filter to find others."));
      }
      if (context.canOperate()) {
        parts.add(form(schedules));
      }
    }
    return context.page(PATH, "Schedules", Html.of("{}", parts));
  }

  private Html search() {
    return Html.of(
        """
        <form class="inline" method="get" action="{}">
        <label class="grow">Name, scope or contract<input name="search" maxlength="200" value="{}"></label><button>Filter</button></form>
        """,
        context.path(PATH),
        context.field("search"));
  }

  private List<Object> row(ScheduleView schedule) {
    return List.of(
        schedule.name(),
        schedule.scope(),
        schedule.contract(),
        Labels.code(schedule.timing()),
        Html.of("{} {}", status(schedule), schedule.warning()),
        Labels.timestamp(schedule.nextRunAt()),
        schedule
            .lastWorkId()
            .map(
                id ->
                    context.link(WorkPage.PATH + id, schedule.lastRunAt().map(Labels::timestamp))),
        Labels.count(schedule.skippedRuns()));
  }

  private static Html status(ScheduleView schedule) {
    return switch (schedule.status()) {
      case ACTIVE -> Labels.badge("succeeded", "active");
      case PAUSED -> Labels.badge("canceled", "paused");
      case OVERDUE ->
          Html.of(
              "{} No worker is enqueueing its jobs. Delete the schedule if it was removed from the code.",
              Labels.badge("failed", "overdue"));
      case FAILING -> Html.of("{} {}", Labels.badge("failed", "failing"), schedule.error());
    };
  }

  private Html form(List<ScheduleView> schedules) {
    Html fields =
        Html.of(
            "<label>Schedule<select name=\"schedule\" required><option value=\"\">Choose…</option>{}</select></label>{}",
            schedules.stream()
                .map(each -> Html.of("<option>{}/{}</option>", each.scope(), each.name()))
                .toList(),
            Html.hidden(Map.of("search", context.field("search"))));
    return Layout.section(
        "Change a schedule",
        Html.of(
            "<p>A paused schedule skips its runs. Running a calendar schedule now uses up its current period;"
                + " any other schedule gets an additional run. Deleting cannot be undone. Existing jobs are not affected.</p>{}",
            context.form(
                PATH,
                PATH,
                fields,
                List.of(
                    Html.button("pause", "Pause"),
                    Html.button("resume", "Resume"),
                    Html.button("run", "Run now"),
                    Html.button("delete", "Delete")))));
  }

  ConsoleResponse submit() {
    return context.ifTokenValid(
        PATH, () -> show(Layout.messageBox("good", execute() ? "Done." : "Nothing changed.")));
  }

  private boolean execute() {
    String[] target = context.field("schedule").split("/", 2);
    if (target.length != 2) {
      throw new FenceException(Problem.INVALID_REQUEST, "choose a schedule");
    }
    WorkOperator operator = context.operator();
    return switch (context.field("action")) {
      case "pause" -> operator.schedules().pause(target[0], target[1], context.audit());
      case "resume" -> operator.schedules().resume(target[0], target[1], context.audit());
      case "run" -> operator.schedules().runNow(target[0], target[1], context.audit());
      case "delete" -> operator.schedules().delete(target[0], target[1], context.audit());

      default -> throw new FenceException(Problem.INVALID_REQUEST, "the action is unknown");
    };
  }
}
