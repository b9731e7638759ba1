package dev.handofffence.console;

import dev.handofffence.Problem;
import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.FailingCall;
import dev.handofffence.operator.FailoverView;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkerView.State;
import dev.handofffence.tools.ConflictGroups;
import dev.handofffence.tools.WorkCount;
import dev.handofffence.tools.WorkStatistics;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Builds the top of the overview page: the jobs that need a person, then what is {@linkplain
 * Urgency urgent}, and then what can wait.
 */
final class OverviewAlerts {

  /**
   * How many groups of jobs that need attention are shown, and how many failing contracts. The
   * Problems page lists all of them.
   */
  private static final int MAX_SHOWN = 4;

  private final PageContext context;
  private final Urgency urgency;
  private final WorkStatistics statistics;
  private final String contract;
  private final boolean hasUnrecordedFailover;
  private final List<Html> urgent = new ArrayList<>();
  private final List<Html> notes = new ArrayList<>();

  /** An empty contract name selects all contracts. */
  OverviewAlerts(PageContext context, Urgency urgency, String contract) {
    this.context = context;
    this.urgency = urgency;
    this.statistics = urgency.statistics();
    this.contract = contract;
    this.hasUnrecordedFailover = context.operator().failovers().pending().isPresent();
  }

  /** Renders the alerts. The warnings of failed jobs are not urgent, but rule out the all-clear. */
  Html render(List<Html> failures) {
    addJobsThatNeedAttention();
    addFailovers();
    addStoreProblems();
    addOutages();
    addOverdueJobs();
    addFailingCalls();
    addPauses();
    return Html.of(
        "{}{}{}", urgent.isEmpty() && failures.isEmpty() ? allClear() : urgent, failures, notes);
  }

  private Html allClear() {
    boolean hasRecoveringJobs =
        statistics.count(DisplayStatus.RETRYING) + statistics.count(DisplayStatus.CHECKING) > 0;
    return Html.of(
        "<section class=\"banner good\"><h2>No {}job needs attention</h2>{}</section>\n",
        contract.isEmpty() ? "" : contract + " ",
        hasRecoveringJobs
            ? Html.of("<p>Jobs that are retrying or checking continue by themselves.</p>")
            : Html.EMPTY);
  }

  private void addJobsThatNeedAttention() {
    List<WorkCount> groups = statistics.needingAttention();
    if (groups.isEmpty()) {
      return;
    }
    long hidden = groups.stream().skip(MAX_SHOWN).mapToLong(WorkCount::count).sum();
    // A search by status is faster than one by attention, so link to it if it finds all these jobs.
    String path =
        groups.stream().allMatch(group -> group.status() == DisplayStatus.NEEDS_DECISION)
            ? OverviewPage.jobs(contract, DisplayStatus.NEEDS_DECISION)
            : "/work?attention=yes" + OverviewPage.parameter("contract", contract);
    urgent.add(
        Html.of(
            "<section class=\"banner lead bad\"><h2>{} attention</h2>{}<ul>{}{}</ul></section>\n",
            Labels.count(Urgency.jobs(groups), "job needs", "jobs need"),
            context.link(path, "Review jobs"),
            groups.stream().limit(MAX_SHOWN).map(this::group).toList(),
            hidden == 0
                ? Html.EMPTY
                : Html.of(
                    "<li>{}</li>", context.link("/attention", Labels.count(hidden) + " more"))));
  }

  private Html group(WorkCount group) {
    Html reason = group.code().map(Labels::reason).orElse(Html.EMPTY);
    if (group.state().isTerminal()) {
      reason = Html.of("Finished with an unknown effect {}", reason);
    } else if (group.status().isInProgress()) {
      reason = Html.of("Making no progress {}", reason);
    }
    return Html.of(
        "<li>{} <b>{}</b> <span>{}</span> <small>{}</small></li>\n",
        NeedsAttentionPage.link(context, group),
        group.contract(),
        reason,
        group.status().isInProgress() ? "" : "Oldest: " + Labels.duration(group.age()));
  }

  private void addFailovers() {
    if (hasUnrecordedFailover) {
      addUrgent(
          FailoverSection.UNRECORDED,
          FailoverSection.UNRECORDED_ADVICE,
          context.link("/store", "Show the store"));
    }
    List<FailoverView> open =
        context.operator().failovers().list().stream().filter(Urgency::isUrgent).toList();

    Html link = context.link("/attention", "Review the failover");
    if (open.stream().anyMatch(FailoverView::isCopy)) {
      addUrgent(
          Problem.COPY_DETECTED.message(), Problem.COPY_DETECTED.fix().replace("`", ""), link);
    } else if (!open.isEmpty()) {
      addUrgent(
          "A database failover or restore may have lost data",
          "Follow the recovery guide before you retry or resolve any job.",
          link);
    }
  }

  private void addStoreProblems() {
    WorkOperator operator = context.operator();
    long conflicts =
        operator.tools().conflictGroups().list().stream()
            .mapToLong(ConflictGroups.Group::count)
            .sum();
    if (conflicts > 0) {
      addUrgent(
          "A provider reported an outcome that contradicts a job's record",
          Labels.count(conflicts, "conflict is", "conflicts are")
              + " open. Compare the jobs with the provider's records.",
          context.link("/attention", "Review conflicts"));
    }
    // After a restore, the application must stay down.
    if (statistics.backlog() > 0
        && !hasUnrecordedFailover
        && operator.workers().list().stream().noneMatch(each -> each.state() == State.RUNNING)) {
      addUrgent(
          "Jobs are waiting, but no worker is active",
          "Check that the application is up, and that its workers are not drained.",
          context.link("/workers", "Show workers"));
    }
  }

  private void addOutages() {
    List<String> failing =
        (contract.isEmpty() ? statistics.contracts() : List.of(contract))
            .stream()
                .filter(urgency::isFailing)
                .sorted(Comparator.comparingLong(name -> -Urgency.jobs(urgency.recovering(name))))
                .toList();
    failing.stream().limit(MAX_SHOWN).forEach(this::addOutage);
    if (failing.size() > MAX_SHOWN) {
      addUrgent(
          "Further job types keep failing",
          String.join(", ", failing.subList(MAX_SHOWN, failing.size())),
          context.link("/attention", "Show problems"));
    }
  }

  private void addOutage(String name) {
    List<WorkCount> groups = urgency.recovering(name);
    List<Html> sentences = new ArrayList<>();
    Html link = context.link("/providers", "Show providers");
    if (!groups.isEmpty()) {
      WorkCount largest = groups.get(0);
      sentences.add(
          Html.of(
              "{} been failing for up to {}, most often with {}. ",
              Labels.count(Urgency.jobs(groups), "job has", "jobs have"),
              Labels.duration(Urgency.failingFor(groups)),
              largest.code().map(Labels::code)));
      link = context.link(OverviewPage.jobs(name, largest.status()), "Show jobs");
    }
    long queued =
        Urgency.jobs(
            statistics.unfinished().stream()
                .filter(count ->
                    count.contract().equals(name) && count.status() == DisplayStatus.QUEUED)
                .toList());
    if (queued > 0) {
      sentences.add(
          Html.of(
              "{} waiting to start. ",
              context.link(
                  OverviewPage.jobs(name, DisplayStatus.QUEUED),
                  Labels.count(queued, "further job is", "further jobs are"))));
    }
    sentences.add(
        urgency
            .openCircuit(name)
            .map(provider ->
                Html.of(
                    "Check the provider <b>{}</b>, whose circuit breaker holds jobs back until a probe succeeds.",
                    provider.name()))
            .orElse(Html.of("Check the provider and your last release.")));
    addUrgent("Attempts of " + name + " keep failing", sentences, link);
  }

  /**
   * Adds an alert for the most overdue job. Contracts whose attempts keep failing are left out,
   * because their own alert already explains the delay.
   */
  private void addOverdueJobs() {
    statistics.unfinished().stream()
        .filter(count -> Urgency.isOverdue(count) && !urgency.isFailing(count.contract()))
        .max(Comparator.comparing(WorkCount::unpausedAge))
        .ifPresent(oldest ->
            addUrgent(
                "Jobs are overdue",
                Html.of(
                    "The oldest <b>{}</b> job has been due for {}. Check the workers and the limits.",
                    oldest.contract(),
                    Labels.duration(oldest.unpausedAge())),
                context.link("/attention", "Show problems")));
  }

  private void addFailingCalls() {
    List<FailingCall.Count> calls = statistics.failingCalls();
    // A failing call is urgent if it is a completion callback. All others are lookups.
    long callbacks =
        calls.stream().filter(Urgency::isUrgent).mapToLong(FailingCall.Count::count).sum();
    long lookups = calls.stream().mapToLong(FailingCall.Count::count).sum() - callbacks;
    if (callbacks > 0) {
      addUrgent(
          "Completion callbacks are failing",
          "Your application has not recorded the outcome of "
              + Labels.count(callbacks, "job", "jobs")
              + ". Read the exception and fix its cause.",
          context.link("/calls", "Show callbacks"));
    }
    if (lookups > 0) {
      addNote(
          "The last lookup of "
              + Labels.count(lookups, "job", "jobs")
              + " has failed, and will be repeated",
          context.link("/calls", "Show lookups"));
    }
  }

  private void addPauses() {
    int pauses = context.operator().flow().pauses().size();
    if (pauses > 0) {
      addNote(
          Labels.count(pauses, "pause is", "pauses are") + " in effect",
          context.link("/providers", "Show pauses"));
    }
  }

  private void addUrgent(String title, Object advice, Html link) {
    urgent.add(
        Html.of(
            "<section class=\"banner bad\"><h2>{}</h2><p>{}</p>{}</section>\n",
            title,
            advice,
            link));
  }

  private void addNote(String text, Html link) {
    notes.add(Html.of("<p class=\"notice caution\">{}. {}</p>\n", text, link));
  }
}
