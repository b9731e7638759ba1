package dev.handofffence.console;

import dev.handofffence.Effect;
import dev.handofffence.WorkState;
import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.FlowWait;
import dev.handofffence.operator.LookupView;
import dev.handofffence.operator.WorkView;
import dev.handofffence.tools.StatusDescription;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The table of the Jobs page. An explanation that several rows share appears once, above it. */
final class JobsTable {

  private static final List<String> COLUMNS =
      List.of("Key", "Job type", "State", "Effect", "Details", "Attempt", "Changed");

  /** What a row shows to refer to a shared explanation. */
  private record Cause(DisplayStatus status, Optional<Html> code) {
    Cause(WorkView work) {
      this(work.status(), Labels.outcomeCode(work));
    }
  }

  private final PageContext context;
  private final List<WorkView> jobs;
  private final boolean showsScopes;
  private final Function<WorkView, Html> links;
  private final Set<Cause> sharedCauses = new HashSet<>();

  /**
   * Caches the reason why flow control delays a job. The map key consists of the contract name and
   * the scope, because the reason is the same for all jobs of one contract in one scope.
   */
  private final Map<List<String>, Optional<FlowWait>> waits = new HashMap<>();

  JobsTable(PageContext context, List<WorkView> jobs, boolean showsScopes) {
    this.context = context;
    this.jobs = jobs;
    this.showsScopes = showsScopes;
    this.links = context.links(jobs);
    jobs.stream()
        .filter(work -> work.status() != DisplayStatus.RUNNING && !isConfirmed(work))
        .collect(Collectors.groupingBy(Cause::new))
        .forEach(this::shareExplanation);
  }

  /**
   * Moves the explanation of a group of rows above the table if all of them have the same one. The
   * rows then show only their status and code. For succeeded jobs and those that need a decision,
   * the status alone says too little, so those without a code keep the explanation in their rows.
   * Otherwise, a succeeded job whose payment is now disputed would look like a confirmed one, and a
   * suspended job would not show which decision it needs.
   */
  private void shareExplanation(Cause cause, List<WorkView> group) {
    long texts = group.stream().map(work -> explain(work).text()).distinct().count();
    boolean isIndistinct =
        Set.of(DisplayStatus.SUCCEEDED, DisplayStatus.NEEDS_DECISION).contains(cause.status())
            && cause.code().isEmpty();
    if (group.size() > 1 && texts == 1 && !isIndistinct) {
      sharedCauses.add(cause);
    }
  }

  Html render() {
    Map<UUID, String> descriptions = context.descriptions(jobs);
    return Html.of(
        "<div class=\"jobs\">{}{}</div>",
        jobs.stream()
            .filter(work -> sharedCauses.contains(new Cause(work)))
            .map(this::legend)
            .distinct()
            .toList(),
        Layout.table(
            "Jobs",
            COLUMNS,
            jobs.stream()
                .map(work -> row(work, Optional.ofNullable(descriptions.get(work.workId()))))
                .toList()));
  }

  private Html legend(WorkView work) {
    return Html.of(
        "<p>{} {} {}</p>\n", Labels.status(work), Labels.outcomeCode(work), explain(work).text());
  }

  private static boolean isConfirmed(WorkView work) {
    return work.status() == DisplayStatus.SUCCEEDED && work.effect() == Effect.YES;
  }

  private StatusDescription explain(WorkView work) {
    return StatusDescription.of(work, flowWait(work));
  }

  private Optional<FlowWait> flowWait(WorkView work) {
    return work.state() == WorkState.READY
        ? waits.computeIfAbsent(
            List.of(work.contract(), work.scope()), key -> context.operator().flow().waiting(work))
        : Optional.empty();
  }

  private Html details(WorkView work) {
    if (work.hasFailingCall() && work.state().isTerminal()) {
      return Html.of(
          "{} {}{}",
          Labels.outcomeCode(work),
          Labels.badge("urgent", "callback failing"),
          work.isReversed() ? why(work) : Html.EMPTY);
    } else if (isConfirmed(work)) {
      return Html.EMPTY;
    } else if (work.status() == DisplayStatus.RUNNING) {
      return context
          .operator()
          .tools()
          .details(work)
          .runningAttempt()
          .map(Labels::running)
          .orElse(Html.EMPTY);
    }
    // Omit a lookup that found nothing, which after an outage is true of every row. The preview of
    // an action shows it.
    Optional<Html> notableLookup =
        work.lastLookup()
            .filter(lookup -> lookup.result() != LookupView.Result.NOT_FOUND)
            .flatMap(lookup -> Labels.lastLookup(work));
    return Html.of(
        "{}{}{}{}", Labels.outcomeCode(work), why(work), Labels.attemptError(work), notableLookup);
  }

  /**
   * Explains a job's status. If the explanation appears above the table, the row shows only the
   * time of the job's next step.
   */
  private Html why(WorkView work) {
    if (!sharedCauses.contains(new Cause(work))) {
      return Html.of("<span class=\"why\">{}</span>", Labels.situation(work, flowWait(work)));
    }
    boolean isChecking = work.status() == DisplayStatus.CHECKING;
    return (isChecking ? work.nextLookupAt() : explain(work).until())
        .map(time ->
            Html.of(
                "<span class=\"why\">{} {}</span>",
                isChecking ? "Next lookup at" : "Until",
                Labels.timestamp(time)))
        .orElse(Html.EMPTY);
  }

  private List<Object> row(WorkView work, Optional<String> description) {
    return List.of(
        Html.of(
            "<div class=\"job\">{}<div>{}{}</div></div>",
            context.canOperate() ? BulkActionPage.checkbox(context, work) : Html.EMPTY,
            links.apply(work),
            Labels.scope(work.scope(), showsScopes)),
        work.contract(),
        Labels.status(work),
        Labels.effect(work.effect()),
        Html.of(
            "{}{}",
            description.map(text -> Html.of("<span class=\"description\">{}</span>", text)),
            details(work)),
        Labels.lastAttempt(work),
        Labels.timestamp(work.changedAt()));
  }
}
