package dev.handofffence.console;

import dev.handofffence.Problem;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkOperator;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Previews and applies an action to all jobs that match a search. */
final class BulkActionPage {

  private static final String STEP = "step";
  private static final String DO = "do";

  private final PageContext context;
  private final Selection selection;

  BulkActionPage(PageContext context) {
    this.context = context;
    this.selection = Selection.of(context.request());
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
        <fieldset><legend>Apply to all matching jobs, including those not shown</legend>
        {}{}{}</fieldset>
        <label>Reason<input name="reason" required maxlength="2000"></label>
        <button>Preview</button>
        </form>
        """,
        context.path("/work"),
        selection.hidden(),
        context.token(subject()),
        actions);
  }

  private String subject() {
    return "many " + selection.query();
  }

  ConsoleResponse submit() {
    ConsoleRequest request = context.request();
    Optional<Action> action = request.parameter("action").flatMap(Action::of);
    if (!context.tokens().isValid(request, subject()) || selection.isEmpty() || action.isEmpty()) {
      return Messages.of(request, 403, Messages.STALE_FORM);
    }
    boolean isConfirmed = request.parameter(STEP).orElse("").equals(DO);
    AuditInfo audit = context.audit();
    WorkOperator operator = isConfirmed ? context.operator() : context.operator().dryRun();
    CommandResult outcome = action.get().execute(operator, selection.filter(operator), null, audit);
    return isConfirmed ? done(outcome) : preview(action.get(), outcome);
  }

  private ConsoleResponse preview(Action action, CommandResult outcome) {
    Html confirm =
        outcome.changed() == 0
            ? Html.EMPTY
            : Html.of(
                """
                <form class="actions" method="post" action="{}">
                {}{}
                <input type="hidden" name="step" value="do">
                <input type="hidden" name="action" value="{}">
                <input type="hidden" name="reason" value="{}">
                <button class="strong">{}</button>
                </form>
                """,
                context.path("/work"),
                selection.hidden(),
                context.token(subject()),
                action.value(),
                context.request().parameter("reason").orElse(""),
                action.bulkLabel());
    return context.page(
        "/work",
        "Preview",
        Html.of(
            """
            <section><h2>{}: {}</h2><dl>{}<dt>Reason</dt><dd>{}</dd></dl>{}</section>
            {}{}""",
            action.bulkLabel(),
            Labels.count(outcome.changed(), "job would change", "jobs would change"),
            selection.described(),
            context.request().parameter("reason").orElse(""),
            confirm,
            refused(outcome),
            back()));
  }

  private ConsoleResponse done(CommandResult outcome) {
    return context.page(
        "/work",
        "Done",
        Html.of(
            "{}{}{}",
            Layout.notice("good", Labels.count(outcome.changed(), "job changed", "jobs changed")),
            refused(outcome),
            back()));
  }

  private Html back() {
    return Html.of(
        "<p><a href=\"{}?{}\">Back to the search</a></p>",
        context.path("/work"),
        selection.query());
  }

  /** Renders the refused jobs by problem. */
  static Html refused(CommandResult outcome) {
    if (outcome.refused().isEmpty()) {
      return Html.EMPTY;
    }
    return Layout.table(
        "Refused jobs",
        List.of("Refused jobs", "Reason", "Fix", "Code"),
        outcome.refused().entrySet().stream().map(BulkActionPage::row).toList());
  }

  private static List<Object> row(Map.Entry<Problem, Long> refused) {
    Problem problem = refused.getKey();
    return List.of(
        Labels.count(refused.getValue(), "job", "jobs"),
        problem.message(),
        problem.fix(),
        problem.code());
  }
}
