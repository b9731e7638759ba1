package dev.handofffence.console;

import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The one path by which the console changes anything. A form first leads to a preview. The
 * preview's own form repeats the fields, and its CSRF token is valid only for exactly those values,
 * so the user cannot confirm anything but what was previewed.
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

  ConsoleResponse submit() {
    if (context.field(CONFIRM).isEmpty()) {
      return context.ifTokenValid(submission.subject(), () -> submission.preview(this));
    }
    return context.ifTokenValid(subject(fields()), this::execute);
  }

  private ConsoleResponse execute() {
    return context.field(CONFIRM).equals(DANGEROUS) && context.field(UNDERSTOOD).isEmpty()
        ? ErrorPage.of(
            context.request(), 400, "Nothing was changed: go back and accept the warning.")
        : submission.execute();
  }

  /**
   * Shows what an action is about to do, with the form that confirms it.
   *
   * @param back the path and query of the page that the user came from
   */
  ConsoleResponse offer(String back, Plan plan) {
    boolean isDangerous = plan.danger().isPresent();
    Map<String, String> fields = fields();
    fields.keySet().removeIf(BulkActionPage::isRowField); // plan.pinned() has the selected jobs
    fields.putAll(plan.pinned());
    fields.put(CONFIRM, isDangerous ? DANGEROUS : "harmless");
    return context.page(
        "",
        "Preview: " + plan.name(),
        Html.of(
            """
            {}<section class="plan">{}</section>
            <form id="confirmation" class="actions{}" method="post" action="{}">
            {}{}<label>Reason<input name="reason" required maxlength="2000"></label>
            {}<div class="buttons"><button class="{}">{}</button>{}</div>
            </form>
            """,
            plan.danger()
                .map(
                    warning ->
                        Html.of("<p class=\"notice bad danger\" role=\"alert\">{}</p>\n", warning)),
            plan.details(),
            isDangerous ? " danger" : "",
            context.path(context.request().path()),
            context.token(subject(fields)),
            Html.hidden(fields),
            isDangerous
                ? Html.of(
                    "<label><input type=\"checkbox\" name=\"{}\" value=\"yes\" required> I have read the warning</label>\n",
                    UNDERSTOOD)
                : Html.EMPTY,
            isDangerous ? "danger" : "strong",
            plan.button(),
            context.link(back, "Go back without a change")));
  }

  /** Says why an action would change nothing, and offers no confirmation. */
  ConsoleResponse unavailable(String back, String reason, Html details) {
    return context.page(
        409,
        "",
        "Nothing to confirm",
        Html.of(
            "{}{}<p>{}</p>",
            Layout.messageBox("plain", reason),
            details,
            context.link(back, "Go back")));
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
        .collect(
            Collectors.joining(
                "",
                "confirm " + delimited(context.request().path()) + delimited(submission.subject()),
                ""));
  }

  private static String delimited(String text) {
    return text.length() + ":" + text;
  }
}
