package dev.handofffence.console;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.tools.RecordedCommand;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jooq.exception.DataAccessException;

/**
 * The one path by which the console changes anything. A form first leads to a preview. The
 * preview's own form repeats the fields, and its CSRF token is valid only for exactly those values,
 * so the user cannot confirm anything but what was previewed.
 *
 * <p>That form has a command ID, which the store records together with each change. The result is
 * always read from those records, so a repeated form changes nothing twice and gets the first
 * result, and an interrupted one can say how far it got.
 */
record ConfirmationPage(PageContext context, Submission submission) {

  /**
   * The field that only the preview's own form has, which confirms the action. Its value says
   * whether the user has to accept a warning.
   */
  private static final String CONFIRM = "confirm";

  private static final String DANGEROUS = "dangerous";
  private static final String UNDERSTOOD = "understood";

  /**
   * The fields that the CSRF token does not sign as arguments of the action: those that make up the
   * token itself, and those that the user fills in on this page.
   */
  private static final Set<String> UNSIGNED =
      Set.of("commandId", "issued", "token", "reason", UNDERSTOOD);

  private static final int MAX_REASON = 2_000;

  ConsoleResponse submit() {
    boolean isConfirmed = !context.field(CONFIRM).isEmpty();
    String subject = isConfirmed ? subject(fields()) : submission.subject();
    if (!context.tokens().isValid(context.request(), subject)) {
      return ErrorPage.staleForm(context, submission.back());
    }
    try {
      return isConfirmed ? confirm() : offer(200, Html.EMPTY, preview());
    } catch (Refusal refusal) {
      return submission
          .formAgain(refusal.status(), refusal.render())
          .orElseGet(() ->
              page(
                  refusal.status(),
                  isConfirmed ? "Nothing was changed" : "Nothing to confirm",
                  Html.of(
                      "{}<p>{}</p>",
                      refusal.render(),
                      context.link(submission.back(), "Go back"))));
    }
  }

  private Plan preview() {
    try {
      return submission.preview();
    } catch (FenceException e) {
      throw Refusal.of(e);
    }
  }

  private ConsoleResponse confirm() {
    String reason = context.field("reason");
    if (context.field(CONFIRM).equals(DANGEROUS) && context.field(UNDERSTOOD).isEmpty()) {
      return ErrorPage.of(
          context.request(), 400, "Nothing was changed: go back and accept the warning.");
    } else if (reason.isEmpty() || reason.length() > MAX_REASON) {
      return askAgain(
          400, "Reason required", "Enter a reason of up to 2,000 characters.", "Confirm");
    }
    // The preview comes before the records. In the other order, a concurrent click on the same form
    // could commit between the two, and its change would look like somebody else's.
    Optional<Supplier<ConsoleResponse>> outdated = outdated();
    List<RecordedCommand> changes = changes();
    if (changes.isEmpty() && outdated.isPresent()) {
      return outdated.get().get();
    }
    Map<Problem, Long> refused = new EnumMap<>(Problem.class);
    if (!submission.isFinished(changes, total())) {
      try {
        refused.putAll(submission.execute());
        changes = changes();
      } catch (FenceException | DataAccessException e) {
        return failed(e);
      }
    }
    refused.remove(Problem.IDEMPOTENCY_CONFLICT); // changed by this form, with another reason
    Result result = submission.result(changes, refused);
    if (!changes.isEmpty()) {
      result = result.at(changes.get(changes.size() - 1).recordedAt());
    }
    return ConsoleResponse.redirect(
        context.path(Query.append(submission.back(), Result.PARAMETER, result.seal(context))));
  }

  /** Returns the response for a form whose {@linkplain Plan#boundTo preview} no longer holds. */
  private Optional<Supplier<ConsoleResponse>> outdated() {
    String basis = context.field(Plan.BASIS);
    if (basis.isEmpty()) {
      return Optional.empty();
    }
    try {
      Plan current = preview();
      Html message =
          Layout.messageBox(
              "bad",
              "Nothing was changed, because the preview is out of date. This is the new one.");
      return basis.equals(current.pinned().get(Plan.BASIS))
          ? Optional.empty()
          : Optional.of(() -> offer(409, message, current));
    } catch (Refusal refusal) {
      return Optional.of(() -> {
        throw refusal;
      });
    }
  }

  private List<RecordedCommand> changes() {
    return context
        .operator()
        .tools()
        .commands(context.field("commandId"), Set.copyOf(Query.words(context.field(Plan.SCOPES))));
  }

  private long total() {
    return context.request().parameter(Plan.TOTAL).map(Long::parseLong).orElse(1L);
  }

  /** Says how far a failed action got, and offers the same form again to continue it. */
  private ConsoleResponse failed(RuntimeException failure) {
    if (failure instanceof DataAccessException e && ErrorPage.lacksPrivileges(e)) {
      throw e;
    }
    String progress;
    try {
      int changed = changes().size();
      if (changed == 0
          && failure instanceof FenceException e
          && e.problem() != Problem.STORE_UNAVAILABLE
          && e.problem() != Problem.COMMAND_IN_PROGRESS) {
        throw Refusal.of(e);
      }
      progress =
          total() == 1 && changed > 0
              ? "It has been recorded, but may be incomplete."
              : "%s of %s made so far."
                  .formatted(
                      Labels.count(changed), Labels.count(total(), "change was", "changes were"));
    } catch (FenceException | DataAccessException e) {
      progress = "The database does not answer, so it is unknown how far it got.";
    }
    String cause = DefaultFenceConsole.report(failure);
    return askAgain(
        503,
        "Interrupted",
        "The action was interrupted. %s Continue to finish it; nothing is applied twice. %s"
            .formatted(progress, cause),
        "Continue");
  }

  /** Renders the submitted confirmation again, with its token and command ID. */
  private ConsoleResponse askAgain(int status, String title, String message, String button) {
    Map<String, String> fields = new TreeMap<>(context.request().parameters());
    fields.remove("reason");
    fields.putAll(context.request().formFields());
    return page(
        status,
        title,
        Html.of(
            "{}{}",
            Layout.messageBox("bad", message),
            form(Html.hidden(fields), false, button, "Go back")));
  }

  /** Shows what an action is about to do, with the form that confirms it. */
  private ConsoleResponse offer(int status, Html message, Plan plan) {
    boolean isDangerous = plan.danger().isPresent();
    Map<String, String> fields = fields();
    fields.keySet().removeIf(BulkActionPage::isRowField); // plan.pinned() has the selected jobs
    fields.putAll(plan.pinned());
    fields.values().removeIf(String::isEmpty); // a request has no empty fields
    fields.put(CONFIRM, isDangerous ? DANGEROUS : "harmless");
    return page(
        status,
        "Preview: " + plan.name(),
        Html.of(
            "{}{}<section class=\"plan\">{}</section>\n{}",
            message,
            plan.danger()
                .map(warning ->
                    Html.of("<p class=\"notice bad danger\" role=\"alert\">{}</p>\n", warning)),
            plan.details(),
            form(
                List.of(context.token(subject(fields)), Html.hidden(fields)),
                isDangerous,
                plan.button(),
                "Go back without a change")));
  }

  private Html form(Object hidden, boolean isDangerous, String button, String back) {
    return Html.of(
        """
        <form id="confirmation" class="actions{}" method="post" action="{}">
        {}<label>Reason<input name="reason" value="{}" required maxlength="{}" pattern=".*\\S.*"></label>
        {}<div class="buttons"><button class="{}">{}</button>{}</div>
        </form>
        """,
        isDangerous ? " danger" : "",
        context.path(context.request().path()),
        hidden,
        context.field(CONFIRM).isEmpty() ? "" : context.field("reason"),
        MAX_REASON,
        isDangerous
            ? Html.of(
                "<label><input type=\"checkbox\" name=\"{}\" value=\"yes\" required> I have read the warning</label>\n",
                UNDERSTOOD)
            : Html.EMPTY,
        isDangerous ? "danger" : "strong",
        button,
        context.link(submission.back(), back));
  }

  private ConsoleResponse page(int status, String title, Html content) {
    return context.page(status, "", title, content).keptInHistory();
  }

  /**
   * Returns the submitted arguments of the action, sorted by name. Leaves out the hidden fields
   * that the hosting server adds to every form, such as its own CSRF token.
   */
  private Map<String, String> fields() {
    ConsoleRequest request = context.request();
    Map<String, String> fields = new TreeMap<>();
    for (String name : request.parameters().keySet()) {
      if (!UNSIGNED.contains(name) && !request.formFields().containsKey(name)) {
        request.parameter(name).ifPresent(value -> fields.put(name, value));
      }
    }
    return fields;
  }

  /**
   * Returns the text that the CSRF token of the confirmation signs. Each part is preceded by its
   * length, so that different fields cannot result in the same text.
   */
  private String subject(Map<String, String> fields) {
    return fields.entrySet().stream()
        .map(field -> delimited(field.getKey()) + delimited(field.getValue()))
        .collect(Collectors.joining("", "confirm " + delimited(context.request().path()), ""));
  }

  private static String delimited(String text) {
    return text.length() + ":" + text;
  }
}
