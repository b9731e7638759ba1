package dev.handofffence.console;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.ScheduleView;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Lists recurring schedules, and runs, pauses, resumes or deletes one. */
final class SchedulesPage implements Submission {
  private static final String PATH = "/schedules";
  private static final int MAX_ROWS = 100;
  private static final int MAX_SEARCH = 1_000;

  /**
   * The form field with the calendar period, such as {@code 2026-12}, that the preview of "Run now"
   * has shown. The action uses up the run of the current period, so it is refused if another period
   * has begun since.
   */
  private static final String PERIOD = "period";

  /** The value of {@link #PERIOD} for a schedule that has no calendar periods. */
  private static final String NO_PERIOD = "none";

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
    boolean showsScopes = context.showsScopes();
    List<Html> parts = new ArrayList<>(List.of(message, search(showsScopes)));
    if (schedules.isEmpty()) {
      parts.add(Layout.messageBox("plain", "No schedules found."));
    } else {
      List<String> columns =
          new ArrayList<>(
              List.of("Name", "Job type", "Timing", "Status", "Next run", "Last job", "Skipped"));
      if (context.canOperate()) {
        columns.add("Actions");
      }
      parts.add(
          Layout.table(
              "Schedules",
              columns,
              schedules.stream().map(each -> row(each, showsScopes)).toList()));
      if (schedules.size() == MAX_ROWS) {
        parts.add(
            Layout.messageBox(
                "plain",
                "Showing the " + MAX_ROWS + " that are due first. Filter to find others."));
      }
    }
    return context.page(PATH, "Schedules", Html.of("{}", parts));
  }

  private Html search(boolean showsScopes) {
    return Html.of(
        """
        <form class="inline" method="get" action="{}">
        <label class="grow">{}<input name="search" maxlength="200" value="{}"></label><button>Filter</button></form>
        """,
        context.path(PATH),
        showsScopes ? "Name, scope or job type" : "Name or job type",
        context.field("search"));
  }

  private List<Object> row(ScheduleView schedule, boolean showsScopes) {
    List<Object> cells =
        new ArrayList<>(
            List.of(
                Html.of("{}{}", schedule.name(), Labels.scope(schedule.scope(), showsScopes)),
                schedule.contract(),
                Labels.code(schedule.timing()),
                Html.of("{} {}", status(schedule), schedule.warning()),
                Labels.timestamp(schedule.nextRunAt()),
                schedule
                    .lastWorkId()
                    .map(
                        id ->
                            context.link(
                                WorkPage.PATH + id, schedule.lastRunAt().map(Labels::timestamp))),
                Labels.count(schedule.skippedRuns())));
    if (context.canOperate()) {
      cells.add(form(schedule));
    }
    return cells;
  }

  private static Html status(ScheduleView schedule) {
    return switch (schedule.status()) {
      case ACTIVE -> Labels.badge("succeeded", "active");
      case PAUSED -> Labels.badge("canceled", "paused");
      case OVERDUE ->
          Html.of(
              "{} No worker is enqueueing its jobs. Delete the schedule if it was removed from the code.",
              Labels.badge("caution", "overdue"));
      case FAILING -> Html.of("{} {}", Labels.badge("caution", "failing"), schedule.error());
    };
  }

  private Html form(ScheduleView schedule) {
    String name = schedule.name();
    return context.form(
        PATH,
        subject(schedule.scope(), name),
        Html.hidden(
            Map.of("scope", schedule.scope(), "name", name, "search", context.field("search"))),
        List.of(
            Html.button("run", "Run now", name),
            schedule.status() == ScheduleView.Status.PAUSED
                ? Html.button("resume", "Resume", name)
                : Html.button("pause", "Pause", name),
            Html.button("delete", "Delete", name)));
  }

  private static String subject(String scope, String name) {
    return "schedule " + scope + "/" + name;
  }

  @Override
  public String subject() {
    return subject(context.field("scope"), context.field("name"));
  }

  @Override
  public ConsoleResponse preview(ConfirmationPage page) {
    String back = PATH + "?" + OverviewPage.parameter("search", context.field("search"));
    ScheduleView schedule = find();
    Html details = describe(schedule);
    String action = context.field("action");
    if (!apply(context.operator().dryRun(), context.previewAudit())) {
      return page.unavailable(
          back,
          action.equals("run")
              ? "The current period has already run, or an earlier request is still waiting for a worker."
              : "Someone else has already done this.",
          Layout.section("Schedule", details));
    }
    return page.offer(
        back,
        switch (action) {
          case "run" ->
              Plan.dangerous(
                      "Run now",
                      "A job is enqueued at once, and can charge or pay a customer. "
                          + schedule
                              .currentPeriod()
                              .map(
                                  "It is the run of the period %s, which then does not run again."
                                      ::formatted)
                              .orElse("It is in addition to the planned runs."),
                      details)
                  .pin(PERIOD, schedule.currentPeriod().orElse(NO_PERIOD));
          case "pause" ->
              Plan.dangerous(
                  "Pause",
                  "Runs are skipped until you resume the schedule, and are never made up. A customer is not charged or paid for them.",
                  details);
          case "resume" ->
              Plan.dangerous(
                  "Resume",
                  "The schedule enqueues jobs again, which can charge or pay a customer. Skipped runs are not made up.",
                  details);
          default ->
              Plan.dangerous(
                  "Delete",
                  "The schedule never runs again, so a customer is no longer charged or paid. This cannot be undone. Existing jobs continue.",
                  details);
        });
  }

  /**
   * Finds the submitted schedule. Each search returns only a limited number, and many scopes can
   * have a schedule of the same name, so this searches by the name and then by the scope.
   */
  private ScheduleView find() {
    String scope = context.field("scope");
    String name = context.field("name");
    return Stream.of(name, scope)
        .flatMap(search -> context.operator().schedules().list(search, MAX_SEARCH).stream())
        .filter(each -> each.scope().equals(scope) && each.name().equals(name))
        .findFirst()
        .orElseThrow(() -> new FenceException(Problem.SCHEDULE_NOT_FOUND));
  }

  /**
   * Returns the description of the schedule's last job, which usually names the amount and the
   * customer.
   */
  private Optional<String> lastDescription(ScheduleView schedule) {
    WorkOperator operator = context.operator();
    return schedule
        .lastWorkId()
        .filter(id -> context.readsPayloads())
        .map(
            id ->
                context
                    .descriptions(operator.list(WorkFilter.byId(id).scope(schedule.scope()), 1))
                    .get(id));
  }

  private Html describe(ScheduleView schedule) {
    return Layout.details(
        Layout.detail(
            "Schedule",
            Html.of(
                "{}{}", schedule.name(), Labels.scope(schedule.scope(), context.showsScopes()))),
        Layout.detail("Job type", schedule.contract()),
        Layout.detail("Timing", Labels.code(schedule.timing())),
        schedule.lastRunAt().map(time -> Layout.detail("Last run", Labels.timestamp(time))),
        lastDescription(schedule).map(text -> Layout.detail("Last job", text)),
        Layout.detail("Next run", Labels.timestamp(schedule.nextRunAt())));
  }

  @Override
  public ConsoleResponse execute() {
    if (context.field("action").equals("run")
        && !find().currentPeriod().orElse(NO_PERIOD).equals(context.field(PERIOD))) {
      return ErrorPage.of(
          context.request(), 409, "Nothing was changed: the period has changed since the preview.");
    } else if (!apply(context.operator(), context.audit())) {
      return show(Layout.messageBox("plain", "Nothing changed."));
    }
    String done =
        switch (context.field("action")) {
          case "run" -> "A worker will now enqueue a job for the schedule %s.";
          case "pause" -> "The schedule %s is paused.";
          case "resume" -> "The schedule %s is active again.";
          default -> "The schedule %s was deleted.";
        };
    return show(Layout.messageBox("good", done.formatted(context.field("name"))));
  }

  private boolean apply(WorkOperator operator, AuditInfo audit) {
    String scope = context.field("scope");
    String name = context.field("name");
    return switch (context.field("action")) {
      case "pause" -> operator.schedules().pause(scope, name, audit);
      case "resume" -> operator.schedules().resume(scope, name, audit);
      case "run" -> operator.schedules().runNow(scope, name, audit);
      case "delete" -> operator.schedules().delete(scope, name, audit);
      default -> throw ErrorPage.unknownAction();
    };
  }
}
