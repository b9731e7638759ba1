package dev.handofffence.console;

import dev.handofffence.Effect;
import dev.handofffence.WorkState;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.Consequence;
import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkRevision;
import dev.handofffence.operator.WorkView;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/**
 * Shows what the dry run of a command has found: the jobs, and what would happen to them.
 *
 * @param unchanged some of the selected jobs that would not change
 */
record JobsPreview(PageContext context, CommandResult dryRun, List<UUID> unchanged) {

  private static final int MAX_ROWS = 10;

  JobsPreview(PageContext context, CommandResult dryRun) {
    this(context, dryRun, List.of());
  }

  Html refused() {
    return new RefusedJobs(context).render(dryRun.refused(), unchanged);
  }

  Html render() {
    List<WorkRevision> all = dryRun.preview().jobs();
    List<WorkView> shown =
        all.stream()
            .limit(MAX_ROWS)
            .map(job -> WorkFilter.byId(job.workId()).scope(job.scope()))
            .flatMap(filter -> context.operator().list(filter, 1).stream())
            .toList();
    return Html.of(
        "<h2>{}</h2>{}{}{}{}{}{}{}",
        Labels.count(dryRun.changed(), "job would change", "jobs would change"),
        consequences(),
        safeRetries(shown),
        plannedLookups(shown),
        Labels.providerKeys(dryRun.preview().providerKeys()),
        all.size() > MAX_ROWS ? groups() : Html.EMPTY,
        shown.isEmpty() ? Html.EMPTY : table(shown),
        refused());
  }

  /**
   * Renders the number of jobs for each consequence. Renders nothing if all jobs are simply sent,
   * because the warning and the button already say so.
   */
  private List<Html> consequences() {
    Map<Consequence, Long> groups = dryRun.preview().consequences();
    return groups.size() == 1 && groups.containsKey(Consequence.SENT)
        ? List.of()
        : groups.entrySet().stream().map(JobsPreview::consequence).toList();
  }

  private static Html consequence(Map.Entry<Consequence, Long> group) {
    return Html.of(
        "<p>Jobs that {}: <strong>{}</strong></p>\n",
        group.getKey().description(),
        Labels.count(group.getValue()));
  }

  /**
   * Renders a note if the operator is about to mark jobs as applied that are still being retried. A
   * retry with the same idempotency key gets the provider's answer by itself, so the action is not
   * needed.
   */
  private Html safeRetries(List<WorkView> jobs) {
    return dryRun.preview().consequences().containsKey(Consequence.MARKED_AS_APPLIED)
            && jobs.stream()
                .anyMatch(job -> job.state() == WorkState.READY && job.effect() == Effect.UNKNOWN)
        ? Html.of(
            "<p><strong>Jobs that are retrying do not need this action.</strong> Without it, they retry safely and get the provider's answer.</p>\n")
        : Html.EMPTY;
  }

  private static Html plannedLookups(List<WorkView> jobs) {
    return jobs.stream().anyMatch(job -> job.status() == DisplayStatus.CHECKING)
        ? Html.of(
            "<p><strong>Jobs that are checking with the provider recover by themselves.</strong></p>\n")
        : Html.EMPTY;
  }

  private Html groups() {
    return Html.of(
        "<dl>{}</dl><h3>The first {} jobs</h3>",
        dryRun.preview().counts().entrySet().stream()
            .map(group ->
                Layout.detail(Labels.count(group.getValue(), "job", "jobs"), group.getKey()))
            .toList(),
        MAX_ROWS);
  }

  private Html table(List<WorkView> jobs) {
    Map<UUID, String> descriptions = context.descriptions(jobs);
    boolean showsScopes = context.showsScopes();
    Function<WorkView, Html> links = context.links(jobs);
    return Layout.table(
        "Jobs that would change",
        List.of("Key", "Job type", "State", "Effect so far", "Details"),
        jobs.stream()
            .map(job ->
                List.<Object>of(
                    Html.of("{}{}", links.apply(job), Labels.scope(job.scope(), showsScopes)),
                    job.contract(),
                    Labels.status(job),
                    Labels.effect(job.effect()),
                    Html.of(
                        "{}{}{}{}{}",
                        Optional.ofNullable(descriptions.get(job.workId()))
                            .map(text -> Html.of("<span class=\"description\">{}</span>", text)),
                        Labels.outcomeCode(job),
                        job.dueAt()
                            .filter(due -> job.state() == WorkState.READY)
                            .map(due ->
                                Html.of(
                                    "<span class=\"why\">Currently due at {}</span>",
                                    Labels.timestamp(due))),
                        Labels.attemptError(job),
                        Labels.lastLookup(job))))
            .toList());
  }
}
