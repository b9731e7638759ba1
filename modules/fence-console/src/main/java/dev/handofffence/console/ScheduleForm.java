package dev.handofffence.console;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.ScheduleView;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.tools.RecordedCommand;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Runs, pauses, resumes or deletes a schedule. */
record ScheduleForm(PageContext context) implements Submission {

  Html render(ScheduleView schedule) {
    String name = schedule.name();
    return context.form(
        SchedulesPage.PATH,
        subject(schedule.scope(), name),
        List.of(
            Html.hidden(Map.of("scope", schedule.scope(), "name", name)),
            Html.hidden(SchedulesPage.search(context))),
        List.of(
            Html.button("run", "Run now", name),
            isPaused(schedule)
                ? Html.button("resume", "Resume", name)
                : Html.button("pause", "Pause", name),
            Html.button("delete", "Delete", name)));
  }

  private static boolean isPaused(ScheduleView schedule) {
    return schedule.status() == ScheduleView.Status.PAUSED;
  }

  private static String subject(String scope, String name) {
    return "schedule " + scope + "/" + name;
  }

  @Override
  public String subject() {
    return subject(context.field("scope"), context.field("name"));
  }

  @Override
  public String back() {
    return context.url(SchedulesPage.PATH, SchedulesPage.search(context));
  }

  @Override
  public Plan preview() {
    ScheduleView schedule =
        context
            .operator()
            .schedules()
            .find(context.field("scope"), context.field("name"))
            .orElseThrow(() -> new FenceException(Problem.SCHEDULE_NOT_FOUND));
    Html details = describe(schedule);
    boolean isRun = context.field("action").equals("run");
    boolean isRequested = schedule.runRequestedAt().isPresent();
    if (!apply(context.operator().dryRun(), context.previewAudit())) {
      String whyNoRun =
          isRequested
              ? "An earlier request is still waiting for a worker."
              : "The current period has already run.";
      throw Refusal.ofState(
          isRun ? whyNoRun : "Someone else has already done this.",
          Layout.section("Schedule", details));
    }
    // If another run has happened since the preview, the requested one would be one too many.
    return plan(schedule, details)
        .inScopes(Stream.of(schedule.scope()))
        .boundTo(schedule.contract(), schedule.timing(), isRun ? schedule.lastWorkId() : "");
  }

  private Plan plan(ScheduleView schedule, Html details) {
    boolean isRequested = schedule.runRequestedAt().isPresent();
    return switch (context.field("action")) {
      case "run" ->
          Plan.dangerous(
              "Run now",
              (isPaused(schedule) ? "The schedule is paused, but this run happens anyway. " : "")
                  + "A job is enqueued at once, and can charge or pay a customer. "
                  + schedule
                      .currentPeriod()
                      .map(
                          "It is the run of the period %s, which then does not run again."
                              ::formatted)
                      .orElse("It is in addition to the planned runs."),
              details);
      case "pause" ->
          Plan.dangerous(
              "Pause",
              "Runs are skipped until you resume the schedule, and are never made up. A customer is not charged or paid for them."
                  + (isRequested
                      ? " The requested run still happens. To stop it too, pause its job type, and cancel its job."
                      : ""),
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
    };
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
        .map(id ->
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
        Layout.detail("Status", SchedulesPage.status(schedule)),
        schedule.lastRunAt().map(time -> Layout.detail("Last run", Labels.timestamp(time))),
        lastDescription(schedule).map(text -> Layout.detail("Last job", text)),
        Layout.detail("Next run", nextRun(schedule)));
  }

  /** A paused schedule keeps its planned time up to date only while a worker skips its runs. */
  private Html nextRun(ScheduleView schedule) {
    if (!context.field("action").equals("resume") || schedule.runRequestedAt().isPresent()) {
      return SchedulesPage.nextRun(schedule);
    }
    return schedule.nextRunAt().isAfter(Instant.now())
        ? Labels.timestamp(schedule.nextRunAt())
        : Html.of("The first planned time from now on");
  }

  @Override
  public Map<Problem, Long> execute() {
    apply(context.operator(), context.audit());
    return Map.of();
  }

  @Override
  public Result result(List<RecordedCommand> changes, Map<Problem, Long> refused) {
    String done =
        switch (context.field("action")) {
          case "run" -> "A worker will now enqueue a job for the schedule %s.";
          case "pause" -> "The schedule %s is paused.";
          case "resume" -> "The schedule %s is active again.";
          default -> "The schedule %s was deleted.";
        };
    return Result.ofOneChange(changes, done.formatted(context.field("name")));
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
