package dev.handofffence.console;

import dev.handofffence.operator.ForeignOperation;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A conflict without a job on the Problems page, with a form to acknowledge it. */
record ForeignOperationRow(PageContext context) implements Submission {

  /** Renders a conflict without a job as a table row. */
  List<Object> row(ForeignOperation operation, boolean showsScopes) {
    return List.of(
        Html.of(
            "{}{}{}",
            operation.reference().map(Labels::code),
            operation
                .rejectionCode()
                .map(code -> Html.of("<span class=\"why\">Rejected or reversed: {}</span>", code)),
            operation
                .providerKey()
                .map(key -> Html.of("<span class=\"why\">Provider key {}</span>", key))),
        String.join(", ", operation.contracts())
            + operation.scope().filter(scope -> showsScopes).map(" in scope "::concat).orElse(""),
        operation.source(),
        Labels.timestamp(operation.recordedAt()),
        context.form(
            "/foreign",
            "foreign " + operation.id(),
            Html.hidden(Map.of("operation", operation.id().toString())),
            Html.button("acknowledge", "Acknowledge")));
  }

  @Override
  public String subject() {
    return "foreign " + context.field("operation");
  }

  @Override
  public ConsoleResponse preview(ConfirmationPage page) {
    Optional<ForeignOperation> found = submitted();
    if (found.isEmpty()) {
      return page.unavailable("/attention", "The conflict is already acknowledged.", Html.EMPTY);
    }
    return page.offer(
        "/attention",
        Plan.harmless(
            "Acknowledge",
            Html.of(
                "<p>The operation is no longer listed as a problem. No job changes, and nothing is sent.</p>{}",
                Layout.details(Layout.detail("Operation", row(found.get(), false).get(0))))));
  }

  @Override
  public ConsoleResponse execute() {
    submitted()
        .ifPresent(
            operation -> context.operator().settlements().acknowledge(operation, context.audit()));
    return ConsoleResponse.redirect(context.path("/attention"));
  }

  private Optional<ForeignOperation> submitted() {
    return context.operator().settlements().foreignOperations().stream()
        .filter(operation -> operation.id().toString().equals(context.field("operation")))
        .findAny();
  }
}
