package dev.handofffence.console;

import dev.handofffence.Problem;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkRevision;
import dev.handofffence.operator.WorkView;
import dev.handofffence.tools.RecordedCommand;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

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

  /** How many matches are examined to name some of the refused jobs. */
  private static final int MAX_EXAMINED = 100;

  private final PageContext context;
  private final SearchCriteria criteria;
  private final ActionInput input;

  BulkActionPage(PageContext context) {
    this.context = context;
    this.criteria = SearchCriteria.of(context.request());
    this.input = ActionInput.forSeveralJobs(context.request());
  }

  static Html checkbox(PageContext context, WorkView work) {
    boolean isSelected =
        context.request().method().equals("POST")
            && !context.field(ROW_FIELD_PREFIX + work.workId()).isEmpty();
    return Html.of(
        "<input type=\"checkbox\" form=\"actions\" name=\"{}\" value=\"{}\" aria-label=\"Select {}\"{}>",
        ROW_FIELD_PREFIX + work.workId(),
        PreviewedJobs.encode(
            List.of(WorkRevision.of(work.scope(), work.workId(), work.revision()))),
        work.key(),
        !Action.anyMayApplyTo(work) ? " disabled" : isSelected ? " checked" : "");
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
   * Renders the form that applies an action to the selected jobs or to all matches of a search.
   *
   * @param offersAllMatches false if the user must select the rows
   */
  Html form(boolean offersAllMatches) {
    String chosen = context.request().method().equals("POST") ? context.field("action") : "";
    List<Html> actions =
        Arrays.stream(Action.values())
            .map(action ->
                Html.of(
                    "<label class=\"choice\"><input type=\"radio\" name=\"action\" value=\"{}\""
                        + " required{}> {}</label>\n",
                    action.value(),
                    action.value().equals(chosen) ? " checked" : "",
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
        List.of(criteria.hidden(), Html.hidden(SearchPage.position(context))),
        context.token(subject()),
        actions,
        Action.timeField(input.runAt()),
        input.checkbox(ActionInput.INCLUDE_CANCELED, "Also retry canceled jobs"),
        input.checkbox(ActionInput.INCLUDE_REJECTED, "Also retry jobs that the provider rejected"),
        criteria.isEmpty() || !offersAllMatches
            ? Html.EMPTY
            : Html.of("<button class=\"all-matches\">Preview all matches</button>"));
  }

  @Override
  public String subject() {
    return "jobs " + criteria.query();
  }

  @Override
  public String back() {
    return criteria.url(context, "/work");
  }

  @Override
  public Optional<ConsoleResponse> formAgain(int status, Html message) {
    return Optional.of(new SearchPage(context).show(status, message).keptInHistory());
  }

  @Override
  public Plan preview() {
    Action action = Action.of(context.field("action"));
    // Only the "Preview selected jobs" button submits the "rows" parameter.
    boolean isSelection = criteria.isEmpty() || !context.field("rows").isEmpty();
    action.requireTime(input.runAt());
    if (isSelection && selectedRows().isEmpty()) {
      throw Refusal.ofInput("Select at least one job.");
    } else if (!isSelection && action == Action.APPLIED) {
      throw Refusal.ofInput(
          "A search cannot show that effects happened. Select the jobs that you have checked with the provider,"
              + " or check its settlement report with fence settlement apply.");
    }
    WorkFilter filter = isSelection ? WorkFilter.exactly(selectedRows()) : criteria.filter(context);
    CommandResult dryRun =
        action.execute(context.operator().dryRun(), filter, input, context.previewAudit());
    JobsPreview jobs = new JobsPreview(context, dryRun, unchanged(filter, dryRun));
    if (dryRun.preview().jobs().isEmpty()) {
      throw Refusal.ofState("0 jobs would change.", jobs.refused());
    }
    Html details =
        Html.of(
            "{}{}",
            jobs.render(),
            Layout.details(isSelection ? Html.EMPTY : criteria.describe(), input.describe(action)));
    return PreviewedJobs.pin(
        action.plan(action.bulkLabel(), dryRun.preview(), details, input.runAt()), dryRun);
  }

  /** Returns the selected jobs, or those of the newest matches, that the dry run has left out. */
  private List<UUID> unchanged(WorkFilter filter, CommandResult dryRun) {
    if (dryRun.refused().isEmpty()) {
      return List.of();
    }
    Set<UUID> changed =
        dryRun.preview().jobs().stream().map(WorkRevision::workId).collect(Collectors.toSet());
    Stream<UUID> selected =
        filter.jobs().isPresent()
            ? filter.jobs().get().stream().map(WorkRevision::workId)
            : context.operator().search(filter, MAX_EXAMINED, null).jobs().stream()
                .map(WorkView::workId);
    return selected.filter(id -> !changed.contains(id)).toList();
  }

  @Override
  public Map<Problem, Long> execute() {
    return Action.of(context.field("action"))
        .execute(context.operator(), PreviewedJobs.filter(context), input, context.audit())
        .refused();
  }

  @Override
  public Result result(List<RecordedCommand> changes, Map<Problem, Long> refused) {
    Result result =
        PreviewedJobs.result(
            context,
            changes,
            refused,
            Labels.count(changes.size(), "job changed.", "jobs changed."));
    return Action.of(context.field("action")) == Action.CANCEL
        ? result.despite(
            context
                .operator()
                .tools()
                .lateCancellation(PreviewedJobs.filter(context).jobs().orElseThrow()))
        : result;
  }
}
