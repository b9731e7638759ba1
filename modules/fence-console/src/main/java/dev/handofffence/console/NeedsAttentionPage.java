package dev.handofffence.console;

import dev.handofffence.Effect;
import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.FailingCall;
import dev.handofffence.operator.FailoverView;
import dev.handofffence.operator.PauseView;
import dev.handofffence.operator.WorkerView;
import dev.handofffence.operator.WorkerView.State;
import dev.handofffence.tools.ConflictGroups;
import dev.handofffence.tools.WorkCount;
import dev.handofffence.tools.WorkStatistics.Period;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lists the problems that need an operator, most urgent first. Failed jobs come last, because
 * failures such as a declined card are routine.
 */
final class NeedsAttentionPage {

  /**
   * The threshold for the "Long-running" and "Overdue" sections. Jobs are grouped by contract,
   * status, code and effect. A group is listed if its oldest job has been running or due for longer
   * than this.
   */
  private static final Duration LATE_AFTER = Urgency.MAX_LAG;

  private final List<Html> sections = new ArrayList<>();

  private final PageContext context;
  private final Urgency urgency;

  NeedsAttentionPage(PageContext context) {
    this.context = context;
    this.urgency = Urgency.of(context);
  }

  ConsoleResponse show() {
    List<WorkCount> counts = context.operator().tools().counts();
    addFailovers();
    addConflicts();
    addJobs(
        "Finished with an unknown effect",
        "Check with the provider, then record the outcome.",
        needingAttention(counts).filter(count -> count.state().isTerminal()));
    addJobs(
        "Waiting for a decision",
        "These jobs are not expected to continue without an operator.",
        needingAttention(counts).filter(count -> count.status() == DisplayStatus.NEEDS_DECISION));
    addJobs(
        "Making no progress",
        "The deployed release cannot run these jobs, they have lost five leases or been repeating for over a day, or no worker has recovered their expired lease.",
        needingAttention(counts)
            .filter(count ->
                !count.state().isTerminal() && count.status() != DisplayStatus.NEEDS_DECISION));
    addMissingWorkers();
    addWarnings();
    addPausesAndHolds();
    addJobs(
        "Retrying",
        "These jobs are retried automatically after a failed attempt.",
        automatic(counts, DisplayStatus.RETRYING));
    addJobs(
        "Checking with the provider",
        "An outcome is unclear or late, so the reconciler is looking it up. No decision is needed.",
        automatic(counts, DisplayStatus.CHECKING));
    addFailingCalls();
    addJobs(
        "Long-running",
        "The oldest attempt started over five minutes ago.",
        late(counts, DisplayStatus.RUNNING));
    addJobs(
        "Overdue",
        "The oldest job or lookup has been due for over five minutes. Check circuit breakers, pauses, limits and workers.",
        Stream.of(DisplayStatus.values())
            .filter(DisplayStatus::isWaitingForWorker)
            .flatMap(status -> late(counts, status)));
    addJobs(
        "Blocked",
        "The oldest job has waited over five minutes for an earlier job with its ordering key.",
        late(counts, DisplayStatus.BLOCKED));
    addWorkers();
    // The two remaining sections show finished jobs that need no attention. They are added after
    // this check, so that they do not suppress the message.
    if (sections.isEmpty()) {
      sections.add(Layout.messageBox("good", "Nothing is stuck."));
    }
    addJobs(
        "Unknown since a failover",
        "These jobs had finished without an effect, but a failover may have lost a later retry.",
        counts.stream().filter(count -> isFinishedButUnknown(count) && !count.needsAttention()));
    addJobs(
        "Failed",
        Html.of(
            "After an outage, retry the {}. By default, a retry skips canceled and rejected jobs.",
            context.link("/work?state=failed&since=hour", "failures of the last hour")),
        counts.stream()
            .filter(
                count -> count.status() == DisplayStatus.FAILED && !isFinishedButUnknown(count)));
    return context.page(
        "/attention", "Problems", Html.of("<div class=\"attention\">{}</div>", sections));
  }

  private static boolean isFinishedButUnknown(WorkCount count) {
    return count.state().isTerminal() && count.effect() == Effect.UNKNOWN;
  }

  private static Stream<WorkCount> needingAttention(List<WorkCount> counts) {
    return counts.stream().filter(WorkCount::needsAttention);
  }

  private static Stream<WorkCount> automatic(List<WorkCount> counts, DisplayStatus status) {
    return counts.stream().filter(count -> count.status() == status && !count.needsAttention());
  }

  private static Stream<WorkCount> late(List<WorkCount> counts, DisplayStatus status) {
    return automatic(counts, status).filter(count -> count.age().compareTo(LATE_AFTER) > 0);
  }

  private void addJobs(String title, Object advice, Stream<WorkCount> matching) {
    List<WorkCount> counts = matching.toList();
    // If every group is retrying or checking, show how long it has been failing instead of its age.
    boolean isFailing = counts.stream().noneMatch(count -> count.failingFor().isZero());
    addSection(
        title,
        Urgency.jobs(counts),
        counts.stream().anyMatch(this::isUrgent),
        advice,
        Layout.table(
            title,
            List.of("Job type", "Reason", "Effect", "Jobs", isFailing ? "Failing for" : "Oldest"),
            counts.stream()
                .map(count -> row(count, isFailing ? count.failingFor() : count.age()))
                .toList()));
  }

  private boolean isUrgent(WorkCount count) {
    boolean isRecovering =
        count.status() == DisplayStatus.RETRYING || count.status() == DisplayStatus.CHECKING;
    return count.needsAttention()
        || Urgency.isOverdue(count)
        || (isRecovering && urgency.isFailing(count.contract()));
  }

  private List<Object> row(WorkCount count, Duration age) {
    return List.of(
        count.contract(),
        Labels.reason(count).orElse(Labels.status(count.status())),
        Labels.effect(count.effect()),
        link(context, count),
        Labels.duration(age));
  }

  /** Renders the size of a group as a link to its jobs. */
  static Html link(PageContext context, WorkCount count) {
    // The search has every condition of the group, or it would find the jobs of other groups too.
    // Only the status "needs decision" already says whether its jobs need attention.
    String attention = count.needsAttention() ? "yes" : "no";
    return context.link(
        SearchCriteria.of(count.contract(), count.status(), count.code().orElse(""))
            .with(SearchCriteria.UNCODED, count.code().isEmpty() ? "yes" : "")
            .with(SearchCriteria.EFFECT, Labels.lower(count.effect()))
            .with(
                SearchCriteria.ATTENTION,
                count.status() == DisplayStatus.NEEDS_DECISION ? "" : attention)
            .url(context, "/work"),
        Labels.count(count.count(), "job", "jobs"));
  }

  private void addFailovers() {
    addSection(
        FailoverSection.UNRECORDED,
        context.operator().failovers().pending().isPresent() ? 1 : 0,
        true,
        FailoverSection.UNRECORDED_ADVICE,
        Html.EMPTY);
    List<FailoverView> unacknowledged =
        context.operator().failovers().list().stream()
            .filter(each -> each.acknowledgedAt().isEmpty())
            .toList();
    addSection(
        "Database failovers",
        unacknowledged.size(),
        unacknowledged.stream().anyMatch(Urgency::isUrgent),
        Html.of("Commits may have been lost. {}.", context.link("/store", "Review the failover")),
        FailoverSection.table(context.operator(), unacknowledged));
  }

  private void addConflicts() {
    List<ConflictGroups.Group> groups = context.operator().tools().conflictGroups().list();
    addConflicts(
        "Conflicts",
        "A reported outcome contradicts the job's record.",
        groups.stream().filter(group -> group.kind().isPresent()).toList());
    addConflicts(
        "Conflicts without a job",
        "These operations were reported, but no job has their provider key or reference.",
        groups.stream().filter(group -> group.kind().isEmpty()).toList());
  }

  private void addConflicts(String title, String advice, List<ConflictGroups.Group> groups) {
    addSection(
        title,
        groups.stream().mapToLong(ConflictGroups.Group::count).sum(),
        true,
        advice,
        Html.of("{}", groups.stream().map(new ConflictsPage(context)::beginning).toList()));
  }

  private void addMissingWorkers() {
    List<String> unserved = urgency.unserved(context.operator().workers().list());
    addSection(
        "Job types without a worker",
        unserved.size(),
        true,
        Html.of(
            "No active worker runs {}. {}.",
            String.join(", ", unserved),
            context.link("/workers", "Show workers")),
        Html.EMPTY);
  }

  private void addWarnings() {
    List<Html> warnings =
        new ArrayList<>(new FailedJobs(context, urgency, Period.HOUR, "").warnings());
    warnings.addAll(new OverviewAlerts(context, urgency, "").warnings());
    addSection(
        "Warnings",
        warnings.size(),
        false,
        "These conditions keep jobs from succeeding.",
        Html.of("{}", warnings));
  }

  private void addPausesAndHolds() {
    List<List<Object>> rows = new ArrayList<>();
    for (PauseView pause : context.operator().flow().pauses()) {
      rows.add(List.of(ProvidersPage.name(pause.target()), ProvidersPage.describe(pause)));
    }
    urgency.providers().stream()
        .filter(ProvidersPage::isHeld)
        .forEach(provider ->
            rows.add(
                List.of(ProvidersPage.name(provider.target()), ProvidersPage.state(provider))));
    addSection(
        "On hold",
        rows.size(),
        urgency.providers().stream().anyMatch(Urgency::hasOpenCircuit),
        Html.of(
            "Workers do not claim these jobs. {}.", context.link("/providers", "Manage providers")),
        Layout.table("On hold", List.of("Jobs", "Reason"), rows));
  }

  private void addFailingCalls() {
    List<FailingCall.Count> counts = context.operator().failingCallCounts();
    List<List<Object>> rows = new ArrayList<>();
    counts.stream()
        .collect(
            Collectors.groupingBy(
                FailingCall.Count::contract, LinkedHashMap::new, Collectors.toList()))
        .forEach((contract, calls) ->
            rows.add(
                List.of(
                    contract,
                    calls.stream()
                        .map(count -> Labels.source(count.source()))
                        .collect(Collectors.joining(", ")),
                    context.link(
                        context.url("/calls", Map.of(SearchCriteria.CONTRACT, contract)),
                        Labels.count(
                            calls.stream().mapToLong(FailingCall.Count::count).sum(),
                            "call",
                            "calls")))));
    addSection(
        "Failing callbacks and reconcilers",
        counts.stream().mapToLong(FailingCall.Count::count).sum(),
        counts.stream().anyMatch(Urgency::isUrgent),
        "Workers keep retrying these calls. The cause may be in your code or at the provider.",
        Layout.table("Failing calls", List.of("Job type", "Call", "Failing"), rows));
  }

  private void addWorkers() {
    List<List<Object>> rows =
        context.operator().workers().list().stream()
            .filter(worker -> isRecentlyLost(worker) || worker.state() == State.DRAINING)
            .map(worker ->
                List.<Object>of(
                    context.link("/workers", worker.displayName()),
                    WorkersPage.badge(worker),
                    Labels.duration(worker.sinceHeartbeat())))
            .toList();
    addSection(
        "Workers",
        rows.size(),
        false,
        "The jobs of a lost worker are recovered when their leases expire. It is listed here for an hour, and while it has database sessions.",
        Layout.table("Workers", List.of("Worker", "State", "Heartbeat age"), rows));
  }

  private static boolean isRecentlyLost(WorkerView worker) {
    return worker.state() == State.LOST
        && (worker.sinceHeartbeat().toHours() == 0 || !worker.sessions().isEmpty());
  }

  private void addSection(String title, long count, boolean isUrgent, Object advice, Html table) {
    if (count > 0) {
      sections.add(
          Layout.section(
              Html.of(
                  "{} {}", title, Labels.badge(isUrgent ? "urgent" : "plain", Labels.count(count))),
              Html.of("<p>{}</p>{}", advice, table)));
    }
  }
}
