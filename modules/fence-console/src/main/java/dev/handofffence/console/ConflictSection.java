package dev.handofffence.console;

import dev.handofffence.operator.ForeignOperation;
import dev.handofffence.operator.SettlementAdmin;
import dev.handofffence.operator.WorkConflict;
import dev.handofffence.operator.WorkDetails;
import java.util.List;
import java.util.Map;

/**
 * The part of the job page that shows unacknowledged conflicts, each with a form to acknowledge it.
 */
final class ConflictSection {

  private final PageContext context;

  ConflictSection(PageContext context) {
    this.context = context;
  }

  List<Html> render(WorkDetails details) {
    if (details.history().stream().noneMatch(entry -> entry.event().equals("conflict"))) {
      return List.of();
    }
    return context.operator().conflicts().stream()
        .filter(conflict -> conflict.work().workId().equals(details.work().workId()))
        .map(this::render)
        .toList();
  }

  private Html render(WorkConflict conflict) {
    return Html.of(
        """
    <section class="alert"><h2>Conflicting outcome</h2>
    <p>{}. Check with the provider and correct the effect if necessary, for example with a refund, then acknowledge the conflict. The job's state does not change.</p>
    <dl>{}{}{}{}</dl>{}</section>
    """,
        Labels.conflict(conflict.kind()),
        Layout.detail("Reported", Labels.timestamp(conflict.recordedAt())),
        Layout.detail("Source", conflict.source()),
        conflict.reference().map(reference -> Layout.detail("Reference", Labels.code(reference))),
        conflict
            .result()
            .filter(result -> context.readsPayloads())
            .map(result -> Layout.detail("Result", Labels.code(result))),
        context.form(
            "/conflicts",
            subject(conflict),
            Html.hidden(
                Map.of(
                    "job",
                    conflict.work().workId().toString(),
                    "number",
                    String.valueOf(conflict.number()))),
            Html.button("acknowledge", "Acknowledge")));
  }

  /**
   * Returns the text that is signed to create the form's CSRF token. The token is then valid only
   * for this conflict.
   */
  private static String subject(WorkConflict conflict) {
    return subject(conflict.work().workId(), conflict.number());
  }

  private static String subject(Object job, Object number) {
    return "conflict " + job + " " + number;
  }

  ConsoleResponse submit() {
    String subject = subject(context.field("job"), context.field("number"));
    return context.ifTokenValid(
        subject,
        () -> {
          context.operator().conflicts().stream()
              .filter(conflict -> subject(conflict).equals(subject))
              .forEach(conflict -> context.operator().acknowledge(conflict, context.audit()));
          return ConsoleResponse.redirect(
              context.path(WorkPage.PATH + context.field("job")) + "?done=1");
        });
  }

  /** Renders a conflict without a job as a table row. */
  List<Object> row(ForeignOperation operation) {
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
            + operation.scope().map(" in scope "::concat).orElse(""),
        operation.source(),
        Labels.timestamp(operation.recordedAt()),
        context.form(
            "/foreign",
            "foreign " + operation.id(),
            Html.hidden(Map.of("operation", operation.id().toString())),
            Html.button("acknowledge", "Acknowledge")));
  }

  ConsoleResponse submitForeignOperation() {
    String id = context.field("operation");
    SettlementAdmin settlements = context.operator().settlements();
    return context.ifTokenValid(
        "foreign " + id,
        () -> {
          settlements.foreignOperations().stream()
              .filter(operation -> operation.id().toString().equals(id))
              .forEach(operation -> settlements.acknowledge(operation, context.audit()));
          return ConsoleResponse.redirect(context.path("/attention"));
        });
  }
}
