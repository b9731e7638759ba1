package dev.handofffence.console;

import dev.handofffence.Problem;
import dev.handofffence.console.ConsoleUser.Permission;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkContent;
import dev.handofffence.operator.WorkDetails;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkHistoryEntry;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** One Work: what happened to it, what may be done now, and what follows from that. */
final class WorkPage {

  static final String PATH = "/work/";

  private static final int MOST_BYTES_IN_HEX = 512;

  /** Objections to what makes no sense for a Work in its state: not worth a line. */
  private static final Set<Problem> NEVER =
      Set.of(Problem.TRANSITION_REJECTED, Problem.WORK_TERMINAL);

  private final PageContext desk;

  WorkPage(PageContext desk) {
    this.desk = desk;
  }

  ConsoleResponse show() {
    return show(
        200,
        desk.request().parameter("done").isPresent()
            ? Layout.notice("good", "Your decision is recorded.")
            : Html.NOTHING);
  }

  private Optional<WorkDetails> find() {
    try {
      UUID id = UUID.fromString(desk.request().path().substring(PATH.length()));
      return desk.operator().list(WorkFilter.byId(id), 1).stream()
          .findAny()
          .map(desk.operator()::details);
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  private ConsoleResponse show(int status, Html notice) {
    Optional<WorkDetails> found = find();
    if (found.isEmpty()) {
      return Messages.of(desk.request(), 404, "There is no such Work, or it was removed.");
    }
    WorkView work = found.get().work();
    Html content =
        Html.of(
            """
            {}<p class="situation">{} {}</p>
            <div class="columns">
            <section><h2>What happened</h2>{}</section>
            {}<section><h2>Details</h2>{}</section>
            {}</div>
            """,
            notice,
            Labels.state(work.state()),
            Labels.situation(work),
            timeline(found.get()),
            choices(work),
            facts(work),
            content(work));
    return desk.page(status, "/work", work.key(), content);
  }

  private static Html timeline(WorkDetails details) {
    List<Html> entries = new ArrayList<>();
    for (WorkHistoryEntry entry : details.history()) {
      entries.add(
          Html.of(
              "<li class=\"{}\">{}<strong>{}</strong>{}</li>\n",
              entry.event(),
              Labels.moment(entry.recordedAt()),
              Labels.event(entry.event()),
              why(entry)));
    }
    return Html.of("<ol class=\"timeline\">\n{}</ol>", entries);
  }

  /** The reason of a suspension is one of the library's; those of people have an actor. */
  private static Html why(WorkHistoryEntry entry) {
    return entry
        .actor()
        .map(actor -> Html.of("{}: {}", actor, entry.reason().orElse("")))
        .or(() -> entry.reason().or(entry::code).map(Labels::why))
        .map(why -> Html.of("<span class=\"why\">{}</span>", why))
        .orElse(Html.NOTHING);
  }

  private Html choices(WorkView work) {
    List<Html> choices = new ArrayList<>();
    boolean isAnyPossible = false;
    for (Action action : Action.values()) {
      Optional<Problem> objection = objection(action, work);
      isAnyPossible |= objection.isEmpty();
      if (!objection.map(NEVER::contains).orElse(false)) {
        choices.add(choice(action, work, objection));
      }
    }
    if (!isAnyPossible) {
      return Html.NOTHING;
    }
    return Html.of(
        "<section><h2>What you can do</h2>{}</section>\n",
        desk.mayDecide()
            ? form(work, choices)
            : Html.of(
                "<ul class=\"choices\">{}</ul><p>You may look, and not decide.</p>", choices));
  }

  private Html form(WorkView work, List<Html> choices) {
    return Html.of(
        """
        <form class="decide" method="post" action="{}">
        {}<input type="hidden" name="revision" value="{}">
        <fieldset><legend class="heard">Choose one</legend>
        {}</fieldset>
        {}<label>Why<input name="reason" value="{}" required maxlength="2000"></label>
        <button class="strong">Decide</button>
        </form>
        """,
        desk.path(PATH + work.workId()),
        desk.token(about(work.workId().toString(), String.valueOf(work.revision()))),
        work.revision(),
        choices,
        answer(work.resultFormat()),
        typed("reason"));
  }

  /** Stylesheets show it only when the effect happened. */
  private Html answer(String format) {
    return format.equals("none")
        ? Html.NOTHING
        : Html.of(
            "<label class=\"answer\">What the provider answered{}<input name=\"result\" value=\"{}\"></label>\n",
            format.equals("json") ? " (JSON)" : "",
            typed("result"));
  }

  /** Keeps the choice of a form that was refused, unless the Work has changed. */
  private boolean isChosen(Action action, WorkView work) {
    return typed("action").equals(action.value())
        && typed("revision").equals(String.valueOf(work.revision()));
  }

  /** Keeps what was typed into a form that was refused. */
  private String typed(String field) {
    ConsoleRequest request = desk.request();
    return request.method().equals("POST") ? request.parameter(field).orElse("") : "";
  }

  /** Asks the store, whose rules decide. */
  private Optional<Problem> objection(Action action, WorkView work) {
    WorkFilter one = WorkFilter.byId(work.workId()).withScope(work.scope());
    String result = work.resultFormat().equals("none") ? null : "0"; // fits texts and JSON
    CommandResult decided =
        action.carryOut(desk.operator().dryRun(), one, result, AuditInfo.reason("-").actor("-"));
    return decided.refused().keySet().stream().findAny();
  }

  private Html choice(Action action, WorkView work, Optional<Problem> objection) {
    if (!desk.mayDecide()) {
      return objection.isPresent()
          ? Html.NOTHING
          : Html.of(
              "<li><strong>{}</strong><span>{}</span></li>\n",
              action.aboutOne(),
              action.consequence(work));
    }
    return Html.of(
        "<label class=\"choice\"><input type=\"radio\" name=\"action\" value=\"{}\" required{}>"
            + " <strong>{}</strong><span>{}</span></label>\n",
        action.value(),
        objection.isPresent()
            ? Html.of(" disabled")
            : isChosen(action, work) ? Html.of(" checked") : Html.NOTHING,
        action.aboutOne(),
        objection.map(WorkPage::reason).orElseGet(() -> action.consequence(work)));
  }

  private static String reason(Problem problem) {
    return switch (problem) {
      case EVIDENCE_REQUIRED ->
          "Not now: first say whether the effect of the earlier call happened.";
      default -> "Not now: " + problem.message();
    };
  }

  private static String about(String work, String revision) {
    return "work " + work + " " + revision;
  }

  ConsoleResponse decide() {
    ConsoleRequest request = desk.request();
    String id = request.path().substring(PATH.length());
    String revision = request.parameter("revision").orElse("");
    Optional<Action> action = request.parameter("action").flatMap(Action::of);
    if (!desk.tokens().isOurs(request, about(id, revision)) || action.isEmpty()) {
      return Messages.of(request, 403, Messages.STALE_FORM);
    }
    WorkOperator operator = desk.operator();
    CommandResult decided =
        action
            .get()
            .carryOut(
                operator,
                WorkFilter.byId(UUID.fromString(id)).withRevision(Long.parseLong(revision)),
                request.parameter("result").orElse(null),
                desk.decision());
    if (decided.changed() == 1) {
      return ConsoleResponse.redirect(desk.path(PATH + id) + "?done=1");
    }
    return show(409, Layout.notice("bad", refusal(action.get(), decided.refused())));
  }

  private static String refusal(Action action, Map<Problem, Long> refused) {
    if (action == Action.APPLIED && refused.containsKey(Problem.EVIDENCE_REQUIRED)) {
      return "Nothing was done: say what the provider answered, in the form in which the contract stores results.";
    }
    if (refused.containsKey(Problem.REVISION_CONFLICT)
        || refused.containsKey(Problem.WORK_TERMINAL)) {
      return "Nothing was done: the Work has changed since you opened the page. This is how it is now.";
    }
    return refused.keySet().stream()
        .findAny()
        .map(problem -> "Nothing was done. " + problem.message() + " " + problem.fix())
        .orElse("Nothing was done: there is no such Work any more.");
  }

  private static Html facts(WorkView work) {
    List<Html> facts = new ArrayList<>();
    add(facts, "Key", work.key());
    add(facts, "Scope", work.scope());
    add(facts, "Contract", work.contractName() + ", version " + work.contractVersion());
    add(facts, "Id, and the provider's key", work.workId());
    add(facts, "Attempts", Labels.attempts(work));
    add(facts, "Repeating it", Labels.safety(work.providerSafety()));
    work.dueAt().ifPresent(due -> add(facts, "Next attempt", Labels.moment(due)));
    work.deadline().ifPresent(deadline -> add(facts, "Deadline", Labels.moment(deadline)));
    work.cancelRequestedAt()
        .ifPresent(asked -> add(facts, "Cancellation requested", Labels.moment(asked)));
    add(facts, "Revision", work.revision());
    return Html.of("<dl>{}</dl>", facts);
  }

  private static void add(List<Html> facts, String name, Object value) {
    facts.add(Html.of("<dt>{}</dt><dd>{}</dd>\n", name, value));
  }

  private Html content(WorkView work) {
    if (!desk.request().user().may(Permission.READ_PAYLOADS)) {
      return Html.NOTHING;
    }
    Optional<WorkContent> found = desk.operator().content(work);
    if (found.isEmpty()) {
      return Html.NOTHING;
    }
    WorkContent content = found.get();
    List<Html> headers = new ArrayList<>();
    content.headers().forEach((name, value) -> add(headers, name, value));
    return Html.of(
        "<section><h2>Payload</h2><details><summary>Show it</summary>{}{}{}</details></section>",
        text(content.payloadFormat(), content.payload()),
        content
            .result()
            .map(result -> Html.of("<h3>Result</h3>{}", text(content.resultFormat(), result))),
        headers.isEmpty() ? Html.NOTHING : Html.of("<h3>Headers</h3><dl>{}</dl>", headers));
  }

  private static Html text(String format, byte[] bytes) {
    if (format.equals("json") || format.equals("text")) {
      return Html.of("<pre>{}</pre>", new String(bytes, StandardCharsets.UTF_8));
    }
    byte[] first = Arrays.copyOf(bytes, Math.min(bytes.length, MOST_BYTES_IN_HEX));
    return Html.of(
        "<p>{} of the format {}</p><pre>{}</pre>",
        Labels.count(bytes.length, "byte", "bytes"),
        format,
        HexFormat.of().formatHex(first));
  }
}
