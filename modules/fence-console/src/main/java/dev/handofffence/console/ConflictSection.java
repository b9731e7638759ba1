package dev.handofffence.console;

import dev.handofffence.Effect;
import dev.handofffence.Problem;
import dev.handofffence.operator.WorkConflict;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.tools.RecordedCommand;
import dev.handofffence.tools.WorkDetails;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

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
        <dl>{}{}{}{}{}</dl>{}</section>
        """,
        Labels.conflict(conflict.kind()),
        nextStep(conflict),
        Layout.detail("Reported", Labels.timestamp(conflict.recordedAt())),
        Layout.detail("Source", conflict.source()),
        conflict.reference().map(reference -> Layout.detail("Reference", Labels.code(reference))),
        amounts(conflict),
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
                        String.valueOf(conflict.number()),
                        "kind",
                        Labels.lower(conflict.kind()))),
                Html.button("acknowledge", "Acknowledge")));
  }

  private Optional<Html> amounts(WorkConflict conflict) {
    return Optional.of(conflict)
        .filter(it -> it.isReturn() || (it.reportedAmount().isPresent() && context.readsPayloads()))
        .map(_ -> OpenConflict.ofJobs(context, List.of(conflict)).getFirst().amounts())
        .map(both -> Layout.detail("Amount in the report", both));
  }

  private static Html nextStep(WorkConflict conflict) {
    if (conflict.isResolutionRequired()) {
      return Html.of("{}", RESOLVE_FIRST);
    } else if (conflict.kind() != WorkConflict.Kind.REJECTED_EFFECT) {
      return Html.of(
          "{} Then acknowledge the conflict. The job's state does not change.",
          Labels.advice(conflict.kind()));
    }
    return Html.of(
        """
        The report can be a late copy of an earlier one, or it can mean that the outcome has changed again.
        A return can also have a reference of its own.
        Look up the operation at the provider. If the effect shown here is right, acknowledge the conflict.
        Otherwise, first run <code>fence work {} {}</code> with <code>--applied</code>, <code>--rejected</code> or <code>--reversed</code>.\
        """,
        conflict.work().effect() == Effect.UNKNOWN ? "resolve" : "correct",
        conflict.work().workId());
  }

  /**
   * Returns the text that is signed to create the form's CSRF token. The token is then valid only
   * for this conflict.
   */
  private static String subject(WorkConflict conflict) {
    return subject(conflict.work().workId(), conflict.number(), Labels.lower(conflict.kind()));
  }

  private static String subject(Object job, Object number, String kind) {
    return "conflict " + job + " " + number + " " + kind;
  }

  @Override
  public String subject() {
    return subject(context.field("job"), context.field("number"), context.field("kind"));
  }

  @Override
  public String back() {
    return WorkFilter.parseId(context.field("job"))
        .map(id -> WorkPage.PATH + id)
        .orElse("/attention");
  }

  @Override
  public Plan preview() {
    WorkConflict conflict =
        submitted().stream()
            .findAny()
            .orElseThrow(() -> Refusal.ofState("The conflict is already closed."));
    if (conflict.isResolutionRequired()) {
      throw Refusal.ofState(RESOLVE_FIRST);
    }
    return Plan.harmless(
            "Acknowledge",
            Html.of(
                "<p>The conflict is no longer listed as a problem. The job does not change, and nothing is sent.</p>{}",
                Layout.details(
                    Layout.detail("Job", context.link(conflict.work())),
                    Layout.detail("Conflict", Labels.conflict(conflict.kind())),
                    conflict.reference().map(id -> Layout.detail("Reference", Labels.code(id))),
                    amounts(conflict),
                    Layout.detail("Do first", Labels.advice(conflict.kind())))))
        .inScopes(Stream.of(conflict.work().scope()))
        .boundTo(conflict.recordedAt(), conflict.work().effect());
  }

  @Override
  public Map<Problem, Long> execute() {
    submitted().forEach(conflict -> context.operator().acknowledge(conflict, context.audit()));
    return Map.of();
  }

  @Override
  public Result result(List<RecordedCommand> changes, Map<Problem, Long> refused) {
    return Result.ofOneChange(changes, "Conflict acknowledged.");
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
