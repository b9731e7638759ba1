package dev.handofffence.console;

import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.FailingCall;
import dev.handofffence.operator.FlowWait;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkStatistics;
import dev.handofffence.operator.WorkerView.State;
import java.util.ArrayList;
import java.util.List;

/** Builds the alerts at the top of the overview page, most urgent first. */
final class OverviewAlerts {

  private static final int MAX_OUTAGES = 3;

  private final PageContext context;
  private final List<Html> alerts = new ArrayList<>();

  private OverviewAlerts(PageContext context) {
    this.context = context;
  }

  static List<Html> of(PageContext context, WorkStatistics statistics) {
    OverviewAlerts collector = new OverviewAlerts(context);
    collector.addStoreProblems(statistics);
    collector.addOpenCircuits();
    collector.addOutages(statistics);
    collector.addFailingCallsAndPauses(statistics);
    return collector.alerts;
  }

  private void addStoreProblems(WorkStatistics statistics) {
    WorkOperator operator = context.operator();
    if (!operator.conflicts().isEmpty() || !operator.settlements().foreignOperations().isEmpty()) {
      add(
          "bad",
          "A provider reported an outcome that contradicts a job's record.",
          "/attention",
          "Review conflicts");
    }
    if (operator.failovers().list().stream()
        .anyMatch(each -> !each.isLossless() && each.acknowledgedAt().isEmpty())) {
      add(
          "bad",
          "A database failover or restore may have lost data.",
          "/attention",
          "Review the failover");
    }
    if (statistics.backlog() > 0
        && operator.workers().list().stream().noneMatch(each -> each.state() == State.RUNNING)) {
      add("bad", "Jobs are waiting, but no worker is active.", "/workers", "Show workers");
    }
  }

  private void addOpenCircuits() {
    context.operator().flow().providers().stream()
        .filter(
            provider ->
                provider
                    .waiting()
                    .filter(wait -> wait.reason() == FlowWait.Reason.CIRCUIT_OPEN)
                    .isPresent())
        .map(provider -> provider.target().provider().orElseThrow())
        .distinct()
        .limit(MAX_OUTAGES)
        .forEach(
            name ->
                add(
                    "bad",
                    Html.of(
                        "Requests to <b>{}</b> are failing. Its circuit breaker holds jobs back until a probe succeeds.",
                        name),
                    "/providers",
                    "Show providers"));
  }

  /**
   * Adds alerts for groups of jobs that are retrying or checking with the same code, which suggests
   * an outage or a bad release.
   */
  private void addOutages(WorkStatistics statistics) {
    statistics.unfinished().stream()
        .filter(
            count ->
                count.status() == DisplayStatus.RETRYING
                    || count.status() == DisplayStatus.CHECKING)
        .filter(count -> count.code().isPresent() && !count.failingFor().isZero())
        .limit(MAX_OUTAGES)
        .forEach(
            count ->
                add(
                    "bad",
                    Html.of(
                        "<b>{}</b>: {} {} after <b>{}</b>, failing for {}.",
                        count.contract(),
                        Labels.count(count.count(), "job is", "jobs are"),
                        count.status() == DisplayStatus.CHECKING
                            ? "checking with the provider"
                            : "retrying",
                        count.code(),
                        Labels.duration(count.failingFor())),
                    OverviewPage.jobs(count.contract(), count.status())
                        + OverviewPage.parameter("code", count.code().orElseThrow()),
                    "Show jobs"));
  }

  private void addFailingCallsAndPauses(WorkStatistics statistics) {
    long calls = statistics.failingCalls().stream().mapToLong(FailingCall.Count::count).sum();
    if (calls > 0) {
      add(
          "caution",
          "A completion callback or reconciler is failing for "
              + Labels.count(calls, "job", "jobs")
              + ".",
          "/calls",
          "Show failing calls");
    }
    int pauses = context.operator().flow().pauses().size();
    if (pauses > 0) {
      add(
          "caution",
          Labels.count(pauses, "pause is", "pauses are") + " in effect.",
          "/providers",
          "Show pauses");
    }
  }

  private void add(String cssClass, Object text, String path, String linkText) {
    alerts.add(
        Html.of(
            "<p class=\"notice {}\">{} <a href=\"{}\">{}</a></p>\n",
            cssClass,
            text,
            context.path(path),
            linkText));
  }
}
