package dev.handofffence.console;

import dev.handofffence.Problem;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkRevision;
import dev.handofffence.operator.WorkView;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * Applies an action to several jobs in two steps. First, the user previews the action on the
 * selected rows or on all matches of a search. When the user confirms, the action is applied only
 * to the jobs in that preview.
 */
final class BulkActionPage implements Submission {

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

  static boolean isRowField(String name) {
    return name.startsWith(ROW_FIELD_PREFIX);
  }

  private List<WorkRevision> selectedRows() {
    return context.request().parameters().entrySet().stream()
        .filter(field -> isRowField(field.getKey()))
        .flatMap(field -> PreviewedJobs.decode(field.getValue()).stream())
        .distinct()
        .toList();
  }

  /**
   * Renders the form that applies an action to the selected jobs or to all matches of a filter. The
   * button for all matches is left out for an empty search, and for a search by key. The operator
   * API refuses a command for a key that several jobs share, so the user must select the rows.
   */
  Html form(WorkFilter filter) {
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
        {}{}{}
        <div class="buttons"><button class="strong" name="rows" value="selected">Preview selected jobs</button>{}</div>
        </form>
        """,
        context.path("/work"),
        criteria.hidden(),
        context.token(subject()),
        actions,
        Action.timeField(""),
        ActionInput.checkbox(ActionInput.INCLUDE_CANCELED, "Also retry canceled jobs"),
        ActionInput.checkbox(
            ActionInput.INCLUDE_REJECTED, "Also retry jobs that the provider rejected"),
        criteria.isEmpty() || filter.key().isPresent()
            ? Html.EMPTY
            : Html.of("<button class=\"all-matches\">Preview all matches</button>"));
  }

  @Override
  public String subject() {
    return "jobs " + criteria.query();
  }

  @Override
  public ConsoleResponse preview(ConfirmationPage page) {
    Action action = Action.of(context.field("action"));
    // Only the "Preview selected jobs" button submits the "rows" parameter.
    boolean isSelection = criteria.isEmpty() || !context.field("rows").isEmpty();
    if (action.lacksTime(input.runAt())) {
      return result(400, Layout.messageBox("bad", ErrorPage.TIME_REQUIRED));
    } else if (isSelection && selectedRows().isEmpty()) {
      return result(400, Layout.messageBox("bad", "Select at least one job."));
    } else if (!isSelection && action == Action.APPLIED) {
      return result(
          400,
          Layout.messageBox(
              "bad",
              "A search cannot show that effects happened. Select the jobs that you have checked with the provider,"
                  + " or check its settlement report with fence settlement apply."));
    }
    WorkFilter filter = isSelection ? WorkFilter.exactly(selectedRows()) : criteria.filter(context);
    CommandResult dryRun =
        action.execute(context.operator().dryRun(), filter, input, context.previewAudit());
    String jobs = PreviewedJobs.encode(dryRun.preview().jobs());
    if (jobs.isEmpty()) {
      return page.unavailable(search(), "0 jobs would change.", refused(dryRun));
    } else if (jobs.length() > PreviewedJobs.MAX_LENGTH) {
      return page.unavailable(
          search(),
          "Too many jobs to confirm here. Narrow the search or use the command line.",
          Html.EMPTY);
    }
    Html details =
        Html.of(
            "{}{}",
            new JobsPreview(context, dryRun).render(),
            Layout.details(isSelection ? Html.EMPTY : criteria.describe(), input.describe(action)));
    return page.offer(
        search(), action.plan(action.bulkLabel(), dryRun.preview(), details).pin("jobs", jobs));
  }

  @Override
  public ConsoleResponse execute() {
    WorkFilter previewed = WorkFilter.exactly(PreviewedJobs.decode(context.field("jobs")));
    CommandResult result =
        Action.of(context.field("action"))
            .execute(context.operator(), previewed, input, context.audit());
    return result(
        200,
        Html.of(
            "{}{}",
            Layout.messageBox(
                "good", Labels.count(result.changed(), "job changed", "jobs changed")),
            refused(result)));
  }

  private ConsoleResponse result(int status, Html content) {
    return context.page(
        status,
        "/work",
        status == 200 ? "Done" : "Nothing to confirm",
        Html.of("{}<p>{}</p>", content, context.link(search(), "Back to the search")));
  }

  private String search() {
    return "/work?" + criteria.query();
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
