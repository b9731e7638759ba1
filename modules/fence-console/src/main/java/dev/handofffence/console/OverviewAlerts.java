package dev.handofffence.console;

import dev.handofffence.Problem;
import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.FailingCall;
import dev.handofffence.operator.FailoverView;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.FlowWait;
import dev.handofffence.operator.PauseView;
import dev.handofffence.operator.ProviderView;
import dev.handofffence.operator.ScheduleView;
import dev.handofffence.operator.WorkerView;
import dev.handofffence.operator.WorkerView.State;
import dev.handofffence.tools.ConflictGroups;
import dev.handofffence.tools.WorkCount;
import dev.handofffence.tools.WorkStatistics;
import dev.handofffence.tools.WorkStatistics.LateRejections;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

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

  /** The thresholds of {@code FenceJobsRejectedLater} in {@code prometheus-alerts.yml}. */
  private static final int MIN_CONSECUTIVE_REJECTIONS = 10;

  private static final double MAX_CONSECUTIVE_SHARE = 0.9;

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

  /** Renders the alerts. Warnings and notes are not urgent, but rule out the all-clear. */
  Html render(List<Html> failures) {
    addJobsThatNeedAttention();
    List<FailoverView> failovers = context.operator().failovers().list();
    addFailovers(failovers);
    addConflicts();
    List<WorkerView> workers = context.operator().workers().list();
    addMissingWorkers(workers);
    addOutages();
    addOverdueJobs();
    addFailingCalls();
    addWarnings(workers, failovers);
    addLongAttempts();
    addThrottledProviders();
    addPauses();
    return urgent.isEmpty() && failures.isEmpty() && notes.isEmpty()
        ? allClear()
        : Html.of("{}{}{}", urgent, failures, notes);
  }

  /** Returns the notes that the Problems page has no section of its own for. */
  List<Html> warnings() {
    addWarnings(context.operator().workers().list(), context.operator().failovers().list());
    return notes;
  }

  private void addWarnings(List<WorkerView> workers, List<FailoverView> failovers) {
    addLateRejections();
    addStandstills(urgency.unserved(workers));
    addReplayPeriod(failovers);
    addSchedules();
  }

  private Html allClear() {
    boolean hasRecoveringJobs =
        statistics.count(DisplayStatus.RETRYING) + statistics.count(DisplayStatus.CHECKING) > 0;
    return Html.of(
        "<section class=\"banner good\"><h2>No {}job needs attention</h2>{}</section>\n",
        contract.isEmpty() ? "" : contract + " ",
        hasRecoveringJobs
            ? Html.of("<p>Jobs that are retrying or checking need no decision so far.</p>")
            : Html.EMPTY);
  }

  private void addJobsThatNeedAttention() {
    List<WorkCount> groups = statistics.needingAttention();
    if (groups.isEmpty()) {
      return;
    }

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
            groups.size() <= MAX_SHOWN
                ? Html.EMPTY
                : Html.of("<li>{}</li>", context.link("/attention", "Show the other groups"))));
  }

  private Html group(WorkCount group) {
    Html reason = Labels.reason(group).orElse(Html.EMPTY);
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

  private void addFailovers(List<FailoverView> failovers) {
    if (hasUnrecordedFailover) {
      addUrgent(
          FailoverSection.UNRECORDED,
          FailoverSection.UNRECORDED_ADVICE,
          context.link("/store", "Show the store"));
    }
    List<FailoverView> open = failovers.stream().filter(Urgency::isUrgent).toList();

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

  private void addConflicts() {
    long conflicts =
        context.operator().tools().conflictGroups().list().stream()
            .mapToLong(ConflictGroups.Group::count)
            .sum();
    if (conflicts > 0) {
      addUrgent(
          "The jobs conflict with a provider's records or your own",
          Labels.count(conflicts, "conflict is", "conflicts are")
              + (contract.isEmpty() ? "" : ", in all job types together,")
              + " open. Compare the jobs with those records.",
          context.link("/attention", "Review conflicts"));
    }
  }

  private void addMissingWorkers(List<WorkerView> workers) {
    List<String> unserved = urgency.unserved(workers);
    // After a restore, the application must stay down.
    if (!unserved.isEmpty() && !hasUnrecordedFailover) {
      addUrgent(
          workers.stream().anyMatch(each -> each.state() == State.RUNNING)
              ? "Jobs are waiting, but no active worker runs their type"
              : "Jobs are waiting, but no worker is active",
          Html.of(
              "This concerns <b>{}</b>. Check that the application is up, and that its workers are not drained. Calls of runOnce do not count as workers.",
              String.join(", ", unserved)),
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
          "Further job types are failing or held back",
          String.join(", ", failing.subList(MAX_SHOWN, failing.size())),
          context.link("/attention", "Show problems"));
    }
  }

  private void addOutage(String name) {
    Html advice =
        urgency
            .openCircuit(name)
            .map(provider ->
                Html.of(
                    "Check the provider <b>{}</b>, whose circuit breaker holds jobs back until a probe succeeds.",
                    provider.name()))
            .orElse(Html.of("Check the provider and your last release."));
    addUrgent(
        outageTitle(name),
        Html.of("{}{}", waitingJobs(name), advice),
        context.link("/providers", "Show providers"));
  }

  private List<Html> waitingJobs(String name) {
    List<WorkCount> groups = urgency.recovering(name);
    List<Html> sentences = new ArrayList<>();
    groups.stream()
        .collect(Collectors.toMap(group -> group.code().orElseThrow(), WorkCount::count, Long::sum))
        .entrySet()
        .stream()
        .max(Map.Entry.comparingByValue())
        .ifPresent(code ->
            sentences.add(
                Html.of(
                    "The failures began {} ago. The jobs that still wait failed most often with {}. ",
                    Labels.upTo(urgency.outageDuration(name)),
                    Labels.code(code.getKey()))));
    for (DisplayStatus status :
        List.of(DisplayStatus.RETRYING, DisplayStatus.CHECKING, DisplayStatus.QUEUED)) {
      long jobs = urgency.count(name, status);
      if (jobs > 0) {
        sentences.add(Html.of("{}. ", jobsLink(name, status, jobs)));
      }
    }
    return sentences;
  }

  private Html jobsLink(String name, DisplayStatus status, long jobs) {
    return context.link(
        OverviewPage.jobs(name, status),
        Labels.count(jobs, "job is ", "jobs are ") + Labels.lower(status));
  }

  private String outageTitle(String name) {
    if (urgency.hasRecentError(name)) {
      return "Attempts of " + name + " have failed recently";
    }
    return urgency.hasOutage(name)
        ? "Jobs of " + name + " still wait after failed attempts"
        : "A circuit breaker is open for " + name;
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
                    "A <b>{}</b> job or its lookup has been due for {}. Check the workers and the limits.",
                    oldest.contract(),
                    Labels.duration(oldest.unpausedAge())),
                context.link("/attention", "Show problems")));
  }

  private void addFailingCalls() {
    List<FailingCall.Count> calls = statistics.failingCalls();
    Html link =
        context.link(
            context.url("/calls", Map.of(SearchCriteria.CONTRACT, contract)),
            Labels.count(
                calls.stream().mapToLong(FailingCall.Count::count).sum(),
                "failing call",
                "failing calls"));
    // A failing call is urgent if it is a completion callback. All others are lookups.
    if (calls.stream().anyMatch(Urgency::isUrgent)) {
      addUrgent(
          calls.stream().allMatch(Urgency::isUrgent)
              ? "Completion callbacks have failed or are overdue"
              : "Completion callbacks have failed or are overdue, and lookups have failed",
          "Your application lacks a job's outcome until its callback succeeds. Once the cause is fixed, retry the calls to skip their backoff.",
          link);
    } else if (!calls.isEmpty()) {
      addNote("Lookups have failed, and will be repeated", link);
    }
  }

  private void addLateRejections() {
    for (LateRejections late : statistics.lateRejections()) {
      if (late.consecutive() >= MIN_CONSECUTIVE_REJECTIONS
          && late.consecutive() > MAX_CONSECUTIVE_SHARE * late.jobs()) {
        addNote(
            Html.of(
                "The provider has rejected or reversed a whole series of <b>{}</b> jobs that it had accepted{}",
                late.contract(),
                OverviewPage.code(late)
                    .map(code -> Html.of(", most often with {}", Labels.code(code)))),
            context.link(OverviewPage.rejected(late), "Show the jobs"));
      }
    }
  }

  /** Leaves out the contracts whose standstill another alert explains. */
  private void addStandstills(List<String> unserved) {
    statistics.contracts().stream()
        .filter(name -> !urgency.isFailing(name) && !unserved.contains(name))
        .filter(urgency::isAtStandstill)
        .limit(MAX_SHOWN)
        .forEach(name -> {
          long running = urgency.count(name, DisplayStatus.RUNNING);
          addNote(
              Html.of(
                  "No attempt of <b>{}</b> has gone through in the last minute, as far as workers have reported",
                  name),
              Html.of(
                  "{}{}",
                  waitingJobs(name),
                  running == 0
                      ? Html.EMPTY
                      : Html.of("{}.", jobsLink(name, DisplayStatus.RUNNING, running))));
        });
  }

  /** The period outlasts the acknowledgment, which ends the failover's own alert. */
  private void addReplayPeriod(List<FailoverView> failovers) {
    long checking = statistics.count(DisplayStatus.CHECKING);
    failovers.stream()
        .filter(failover -> checking > 0 && !Urgency.isUrgent(failover))
        .flatMap(failover -> failover.replayPeriodEndsAt().stream())
        .filter(statistics.readAt()::isBefore)
        .max(Comparator.naturalOrder())
        .ifPresent(end ->
            addNote(
                Html.of(
                    "Until {}, a new job may repeat one that a failover has lost, so it can be held for a lookup",
                    Labels.timestamp(end)),
                jobsLink(contract, DisplayStatus.CHECKING, checking)));
  }

  private void addLongAttempts() {
    statistics.unfinished().stream()
        .filter(count ->
            count.status() == DisplayStatus.RUNNING && count.age().compareTo(Urgency.MAX_LAG) > 0)
        .max(Comparator.comparing(WorkCount::age))
        .ifPresent(oldest ->
            addNote(
                Html.of(
                    "An attempt of <b>{}</b> began {} ago, and has no recorded end",
                    oldest.contract(),
                    Labels.duration(oldest.age())),
                context.link(
                    OverviewPage.jobs(oldest.contract(), DisplayStatus.RUNNING),
                    "Show running jobs")));
  }

  private void addSchedules() {
    List<ScheduleView.Count> counts = context.operator().schedules().counts();
    for (ScheduleView.Status status :
        List.of(ScheduleView.Status.FAILING, ScheduleView.Status.OVERDUE)) {
      if (counts.stream()
          .anyMatch(count ->
              count.status() == status
                  && (contract.isEmpty() || contract.equals(count.contract())))) {
        addNote(
            "A schedule is " + Labels.lower(status) + ", so one of its runs has not been enqueued",
            context.link(SchedulesPage.PATH + "?status=" + Labels.lower(status), "Show schedules"));
      }
    }
  }

  /** A provider's short waits are routine, as long as attempts go through between them. */
  private void addThrottledProviders() {
    for (ProviderView provider : urgency.providers()) {
      provider
          .waiting()
          .filter(wait ->
              wait.reason() == FlowWait.Reason.THROTTLED && concernsContract(provider.target()))
          .flatMap(FlowWait::until)
          .filter(until ->
              until.isAfter(statistics.readAt().plus(Duration.ofMinutes(1)))
                  || provider.contracts().stream().noneMatch(urgency::isMoving))
          .ifPresent(until ->
              addNote(
                  Html.of(
                      "{} has asked to wait until {}",
                      ProvidersPage.name(provider.target()),
                      Labels.timestamp(until)),
                  context.link("/providers", "Show providers")));
    }
  }

  private void addPauses() {
    List<String> paused =
        context.operator().flow().pauses().stream()
            .map(PauseView::target)
            .filter(this::concernsContract)
            .map(ProvidersPage::name)
            .toList();
    if (!paused.isEmpty()) {
      addNote(
          "Paused: "
              + String.join(", ", paused.subList(0, Math.min(paused.size(), MAX_SHOWN)))
              + (paused.size() > MAX_SHOWN ? ", and more" : ""),
          context.link("/providers", "Show pauses"));
    }
  }

  private boolean concernsContract(FlowTarget target) {
    String provider =
        urgency.providers().stream()
            .filter(each -> each.contracts().contains(contract))
            .map(ProviderView::name)
            .findAny()
            .orElse(contract);
    return contract.isEmpty()
        || (target.contract().orElse(contract).equals(contract)
            && target.provider().orElse(provider).equals(provider));
  }

  private void addUrgent(String title, Object advice, Html link) {
    urgent.add(
        Html.of(
            "<section class=\"banner bad\"><h2>{}</h2><p>{}</p>{}</section>\n",
            title,
            advice,
            link));
  }

  private void addNote(Object text, Html link) {
    notes.add(Html.of("<p class=\"notice caution\">{}. {}</p>\n", text, link));
  }
}
