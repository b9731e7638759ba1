package dev.handofffence.console;

import dev.handofffence.Problem;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkRevision;
import dev.handofffence.operator.WorkView;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Applies an action to several jobs in two steps. First, the user previews the action on the
 * selected rows or on all matches of a search. When the user confirms, the action is applied only
 * to the jobs in that preview.
 */
final class BulkActionPage {

  /**
   * The name of a row's checkbox is this prefix followed by the job ID. Each checkbox needs its own
   * name, because {@link ConsoleRequest} keeps only one value per name.
   */
  private static final String ROW_FIELD_PREFIX = "row.";

  private final PageContext context;
  private final SearchCriteria criteria;
  private final ActionInput input;

  BulkActionPage(PageContext context) {
    this.context = context;
    this.criteria = SearchCriteria.of(context.request());
    this.input = ActionInput.forSeveralJobs(context.request());
  }

  static Html checkbox(WorkView work) {
    return Html.of(
        "<input type=\"checkbox\" form=\"actions\" name=\"{}\" value=\"{}\" aria-label=\"Select {}\"{}>",
        ROW_FIELD_PREFIX + work.workId(),
        PreviewedJobs.encode(
            List.of(WorkRevision.of(work.scope(), work.workId(), work.revision()))),
        work.key(),
        Action.anyMayApplyTo(work) ? Html.EMPTY : Html.of(" disabled"));
  }

  private List<WorkRevision> selectedRows() {
    return context.request().parameters().entrySet().stream()
        .filter(field -> field.getKey().startsWith(ROW_FIELD_PREFIX))
        .flatMap(field -> PreviewedJobs.decode(field.getValue()).stream())
        .distinct()
        .toList();
  }

  Html form() {
    List<Html> actions =
        Arrays.stream(Action.values())
            .map(
                action ->
                    Html.of(
                        "<label class=\"choice\"><input type=\"radio\" name=\"action\" value=\"{}\""
                            + " required> {}</label>\n",
                        action.value(),
                        action.bulkLabel()))
            .toList();
    return Html.of(
        """
        <form class="actions" id="actions" method="post" action="{}">
        <fieldset><legend>Bulk action</legend>
        {}{}{}</fieldset>
        {}{}{}<label>Reason<input name="reason" required maxlength="2000"></label>
        <div class="buttons"><button class="strong" name="rows" value="selected">Preview selected jobs</button>{}</div>
        </form>
        """,
        context.path("/work"),
        criteria.hidden(),
        context.token(previewSubject()),
        actions,
        Action.timeField(""),
        ActionInput.checkbox(ActionInput.INCLUDE_CANCELED, "Also retry canceled jobs"),
        ActionInput.checkbox(
            ActionInput.INCLUDE_REJECTED, "Also retry jobs that the provider rejected"),
        criteria.isEmpty() ? Html.EMPTY : Html.of("<button>Preview all matches</button>"));
  }

  /**
   * Returns the text that is signed to create the preview form's CSRF token. The token is then
   * valid only for the current search criteria.
   */
  private String previewSubject() {
    return "preview " + criteria.query();
  }

  /**
   * Returns the text that is signed to create the confirmation form's CSRF token. The token is then
   * valid only for the previewed action, options and jobs.
   */
  private String confirmationSubject(Action action, String jobs) {
    return "confirm " + criteria.query() + " " + action.value() + " " + input + " " + jobs;
  }

  /**
   * Handles a request for a preview, or the confirmation of a preview. Only a confirmation has the
   * {@code jobs} field, which lists the previewed jobs.
   */
  ConsoleResponse submit() {
    ConsoleRequest request = context.request();
    Optional<Action> action = request.parameter("action").flatMap(Action::of);
    Optional<String> jobs = request.parameter("jobs");
    if (action.isEmpty()
        || !context
            .tokens()
            .isValid(
                request,
                jobs.isPresent()
                    ? confirmationSubject(action.get(), jobs.get())
                    : previewSubject())) {
      return ErrorPage.of(request, 403, ErrorPage.STALE_FORM);
    } else if (action.get().lacksTime(input.runAt())) {
      return ErrorPage.of(request, 400, ErrorPage.TIME_REQUIRED);
    }
    AuditInfo audit = context.audit();
    WorkOperator operator = context.operator();
    if (jobs.isPresent()) {
      WorkFilter previewed = WorkFilter.exactly(PreviewedJobs.decode(jobs.get()));
      return resultPage(action.get().execute(operator, previewed, input, audit));
    }
    // Only the "Preview selected jobs" button submits the "rows" parameter.
    WorkFilter filter =
        criteria.isEmpty() || request.parameter("rows").isPresent()
            ? WorkFilter.exactly(selectedRows())
            : criteria.filter(context);
    if (filter.jobs().filter(List::isEmpty).isPresent()) {
      return context.page(
          400,
          "/work",
          "Preview",
          Html.of("{}{}", Layout.messageBox("bad", "Select at least one job."), backLink()));
    }
    return preview(action.get(), action.get().execute(operator.dryRun(), filter, input, audit));
  }

  private Html confirmation(Action action, String jobs) {
    if (jobs.length() > PreviewedJobs.MAX_LENGTH) {
      return Html.of(
          "<p>Too many jobs to confirm here. Narrow the search or use the command line.</p>");
    }
    return jobs.isEmpty()
        ? Html.EMPTY
        : Html.of(
            """
                <form class="actions" method="post" action="{}">
                {}{}
                {}
                <input type="hidden" name="jobs" value="{}">
                <input type="hidden" name="action" value="{}">
                <input type="hidden" name="reason" value="{}">
                <button class="strong">{}</button>
                </form>
                """,
            context.path("/work"),
            criteria.hidden(),
            context.token(confirmationSubject(action, jobs)),
            Html.hidden(input.fields()),
            jobs,
            action.value(),
            context.field("reason"),
            action.bulkLabel());
  }

  private ConsoleResponse preview(Action action, CommandResult result) {
    List<Html> counts =
        result.preview().counts().entrySet().stream()
            .map(
                group ->
                    Html.of(
                        "<dt>{}</dt><dd>{}</dd>",
                        Labels.count(group.getValue(), "job", "jobs"),
                        group.getKey()))
            .toList();
    return context.page(
        "/work",
        "Preview",
        Html.of(
            """
            <section><h2>{}: {}</h2><dl>{}{}<dt>Reason</dt><dd>{}</dd>{}</dl>{}{}</section>
            {}{}""",
            action.bulkLabel(),
            Labels.count(result.changed(), "job would change", "jobs would change"),
            criteria.describe(),
            action == Action.RESCHEDULE
                ? Layout.detail("New start time (UTC)", input.runAt())
                : Html.EMPTY,
            context.field("reason"),
            counts,
            consequences(result),
            confirmation(action, PreviewedJobs.encode(result.preview().jobs())),
            refused(result),
            backLink()));
  }

  private static List<Html> consequences(CommandResult result) {
    return result.preview().consequences().entrySet().stream()
        .map(
            group ->
                Html.of(
                    "<p>Jobs that {}: <strong>{}</strong></p>\n",
                    group.getKey().description(),
                    Labels.count(group.getValue())))
        .toList();
  }

  private ConsoleResponse resultPage(CommandResult result) {
    return context.page(
        "/work",
        "Done",
        Html.of(
            "{}{}{}",
            Layout.messageBox(
                "good", Labels.count(result.changed(), "job changed", "jobs changed")),
            refused(result),
            backLink()));
  }

  private Html backLink() {
    return Html.of(
        "<p><a href=\"{}?{}\">Back to the search</a></p>", context.path("/work"), criteria.query());
  }

  /** Renders how many jobs a command refused to change, with one row per reason. */
  static Html refused(CommandResult result) {
    if (result.refused().isEmpty()) {
      return Html.EMPTY;
    }
    return Layout.table(
        "Refused jobs",
        List.of("Refused jobs", "Reason", "Fix", "Code"),
        result.refused().entrySet().stream().map(BulkActionPage::row).toList());
  }

  private static List<Object> row(Map.Entry<Problem, Long> refused) {
    Problem problem = refused.getKey();
    return List.of(
        Labels.count(refused.getValue(), "job", "jobs"),
        problem.message(),
        Labels.fix(problem),
        problem.code());
  }
}
