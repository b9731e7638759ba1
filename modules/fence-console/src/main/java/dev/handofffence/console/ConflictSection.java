package dev.handofffence.console;

import dev.handofffence.Effect;
import dev.handofffence.operator.WorkConflict;
import dev.handofffence.operator.WorkDetails;
import dev.handofffence.operator.WorkFilter;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** The part of the job page that shows open conflicts, and how to close them. */
final class ConflictSection implements Submission {

  private static final String RESOLVE_FIRST =
      "Check with the provider, then record the outcome. The conflict stays open while the effect is unknown.";

  private final PageContext context;

  ConflictSection(PageContext context) {
    this.context = context;
  }

  List<Html> render(WorkDetails details) {
    // A conflict leaves a history entry, so most pages can skip the query. A purged job has no
    // history, so it always needs the query.
    if (!details.work().isPurged()
        && details.history().stream().noneMatch(entry -> entry.event().equals("conflict"))) {
      return List.of();
    }
    return context.operator().conflicts(details.work()).stream().map(this::render).toList();
  }

  private Html render(WorkConflict conflict) {
    return Html.of(
        """
    <section class="alert"><h2>Conflicting outcome</h2>
    <p>{}. {}</p>
    <dl>{}{}{}{}</dl>{}</section>
    """,
        Labels.conflict(conflict.kind()),
        nextStep(conflict),
        Layout.detail("Reported", Labels.timestamp(conflict.recordedAt())),
        Layout.detail("Source", conflict.source()),
        conflict.reference().map(reference -> Layout.detail("Reference", Labels.code(reference))),
        conflict
            .result()
            .filter(result -> context.readsPayloads())
            .map(result -> Layout.detail("Result", Labels.code(result))),
        conflict.isResolutionRequired()
            ? Html.EMPTY
            : context.form(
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

  private static Html nextStep(WorkConflict conflict) {
    if (conflict.isResolutionRequired()) {
      return Html.of("{}", RESOLVE_FIRST);
    } else if (conflict.kind() != WorkConflict.Kind.REJECTED_EFFECT) {
      return Html.of(
          "Check with the provider and correct the effect if necessary, for example with a refund, then acknowledge the conflict. The job's state does not change.");
    }
    return Html.of(
        """
        The report can be a late copy of an earlier one, or it can mean that the outcome has changed again.
        Look up the operation at the provider. If the effect shown here is right, acknowledge the conflict.
        Otherwise, first run <code>fence work {} {}</code> with <code>--applied</code>, <code>--rejected</code> or <code>--reversed</code>.""",
        conflict.work().effect() == Effect.UNKNOWN ? "resolve" : "correct",
        conflict.work().workId());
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

  @Override
  public String subject() {
    return subject(context.field("job"), context.field("number"));
  }

  @Override
  public ConsoleResponse preview(ConfirmationPage page) {
    String job = WorkPage.PATH + context.field("job");
    List<WorkConflict> conflicts = submitted();
    if (conflicts.isEmpty()) {
      return page.unavailable(job, "The conflict is already closed.", Html.EMPTY);
    } else if (conflicts.get(0).isResolutionRequired()) {
      return page.unavailable(job, RESOLVE_FIRST, Html.EMPTY);
    }
    return page.offer(
        job,
        Plan.harmless(
            "Acknowledge",
            Html.of(
                "<p>The conflict is no longer listed as a problem. The job does not change, and nothing is sent.</p>{}",
                Layout.details(
                    Layout.detail("Job", context.link(conflicts.get(0).work())),
                    conflicts.stream()
                        .map(each -> Layout.detail("Conflict", Labels.conflict(each.kind())))
                        .toList()))));
  }

  @Override
  public ConsoleResponse execute() {
    submitted().forEach(conflict -> context.operator().acknowledge(conflict, context.audit()));
    return ConsoleResponse.redirect(context.path(WorkPage.PATH + context.field("job")) + "?done=1");
  }

  private List<WorkConflict> submitted() {
    return context
        .operator()
        .list(WorkFilter.byId(UUID.fromString(context.field("job"))), 1)
        .stream()
        .flatMap(work -> context.operator().conflicts(work).stream())
        .filter(conflict -> subject(conflict).equals(subject()))
        .toList();
  }
}
