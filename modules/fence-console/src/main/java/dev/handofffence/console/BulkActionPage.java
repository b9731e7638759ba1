package dev.handofffence.console;

import dev.handofffence.Problem;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkOperator;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A decision about all Work that matches a search: first what it would do, then the deed. */
final class BulkActionPage {

  private static final String STEP = "step";
  private static final String DO = "do";

  private final PageContext desk;
  private final Selection selection;

  BulkActionPage(PageContext desk) {
    this.desk = desk;
    this.selection = Selection.of(desk.request());
  }

  /** Returns the form below the results of a search. */
  Html form() {
    List<Html> actions =
        Arrays.stream(Action.values())
            .map(
                action ->
                    Html.of(
                        "<label class=\"choice\"><input type=\"radio\" name=\"action\" value=\"{}\""
                            + " required> {}</label>\n",
                        action.value(),
                        action.aboutMany()))
            .toList();
    return Html.of(
        """
        <form class="decide" id="decide" method="post" action="{}">
        <fieldset><legend>Decide about all that match, not only those shown</legend>
        {}{}{}</fieldset>
        <label>Why<input name="reason" required maxlength="2000"></label>
        <button>See what would happen</button>
        </form>
        """,
        desk.path("/work"),
        selection.hidden(),
        desk.token(about()),
        actions);
  }

  private String about() {
    return "many " + selection.query();
  }

  ConsoleResponse decide() {
    ConsoleRequest request = desk.request();
    Optional<Action> action = request.parameter("action").flatMap(Action::of);
    if (!desk.tokens().isOurs(request, about()) || selection.isEmpty() || action.isEmpty()) {
      return Messages.of(request, 403, Messages.STALE_FORM);
    }
    boolean isDone = request.parameter(STEP).orElse("").equals(DO);
    AuditInfo decision = desk.decision();
    WorkOperator operator = isDone ? desk.operator() : desk.operator().dryRun();
    CommandResult decided =
        action.get().carryOut(operator, selection.filter(operator), null, decision);
    return isDone ? done(decided) : preview(action.get(), decided);
  }

  private ConsoleResponse preview(Action action, CommandResult decided) {
    Html confirm =
        decided.changed() == 0
            ? Html.NOTHING
            : Html.of(
                """
                <form class="decide" method="post" action="{}">
                {}{}
                <input type="hidden" name="step" value="do">
                <input type="hidden" name="action" value="{}">
                <input type="hidden" name="reason" value="{}">
                <button class="strong">{}</button>
                </form>
                """,
                desk.path("/work"),
                selection.hidden(),
                desk.token(about()),
                action.value(),
                desk.request().parameter("reason").orElse(""),
                action.aboutMany());
    return desk.page(
        "/work",
        "What would happen",
        Html.of(
            """
            <section><h2>{}: {}</h2><dl>{}<dt>Why</dt><dd>{}</dd></dl>{}</section>
            {}{}""",
            action.aboutMany(),
            Labels.count(decided.changed(), "Work would change", "Works would change"),
            selection.described(),
            desk.request().parameter("reason").orElse(""),
            confirm,
            refused(decided),
            back()));
  }

  private ConsoleResponse done(CommandResult decided) {
    return desk.page(
        "/work",
        "Done",
        Html.of(
            "{}{}{}",
            Layout.notice("good", Labels.count(decided.changed(), "Work changed", "Works changed")),
            refused(decided),
            back()));
  }

  private Html back() {
    return Html.of(
        "<p><a href=\"{}?{}\">Back to the search</a></p>", desk.path("/work"), selection.query());
  }

  /** Says what stays as it is, and why. */
  static Html refused(CommandResult decided) {
    if (decided.refused().isEmpty()) {
      return Html.NOTHING;
    }
    return Layout.table(
        "What stays as it is",
        List.of("What stays as it is", "Why", "What helps", "Code"),
        decided.refused().entrySet().stream().map(BulkActionPage::row).toList());
  }

  private static List<Object> row(Map.Entry<Problem, Long> refused) {
    Problem problem = refused.getKey();
    return List.of(
        Labels.count(refused.getValue(), "Work", "Works"),
        problem.message(),
        problem.fix(),
        problem.code());
  }
}
