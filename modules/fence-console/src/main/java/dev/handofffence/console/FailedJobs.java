package dev.handofffence.console;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.tools.OperatorTools;
import dev.handofffence.tools.RecentFailures;
import dev.handofffence.tools.RecentFailures.Job;
import dev.handofffence.tools.WorkStatistics.LatestAttempts;
import dev.handofffence.tools.WorkStatistics.Period;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The jobs that have failed in the overview's period. A failed job needs no attention, because a
 * decline is routine, but nearly all jobs failing is a defect.
 */
final class FailedJobs {

  /** The thresholds of {@code FenceJobsFailing} in {@code prometheus-alerts.yml}. */
  static final int MIN_FAILURES = 6;

  private static final double MAX_SHARE = 0.9;

  /** The overview reloads itself, and no index counts the jobs that failed in a period. */
  private static final int MAX_COUNTED = 1_000;

  private final PageContext context;
  private final Urgency urgency;
  private final Period period;
  private final SearchCriteria criteria;
  private final RecentFailures failed;

  /** An empty contract name selects all contracts. */
  FailedJobs(PageContext context, Urgency urgency, Period period, String contract) {
    this.context = context;
    this.urgency = urgency;
    this.period = period;
    this.criteria =
        SearchCriteria.of(contract, DisplayStatus.FAILED, "")
            .with(SearchCriteria.CONTRACT, contract)
            .with(SearchCriteria.SINCE, Labels.lower(period));
    Instant since = criteria.conditions(context).changedSince().orElseThrow();
    OperatorTools tools = context.operator().tools();
    this.failed =
        contract.isEmpty()
            ? tools.failures(since, MAX_COUNTED)
            : tools.failures(since, contract, MAX_COUNTED);
  }

  Html tile() {
    return Html.of(
        "<li><a href=\"{}\"><b>{}</b> Failed, last {}</a></li>\n",
        context.path(criteria.url(context, "/work")),
        Labels.count(failed.jobs().size(), failed.isWhole()),
        Labels.lower(period));
  }

  /** Warns of each contract whose latest jobs have all, or nearly all, failed. */
  List<Html> warnings() {
    List<Html> warnings = new ArrayList<>();
    failed.jobs().stream()
        .collect(groupingBy(Job::contract, TreeMap::new, toList()))
        .forEach((name, jobs) ->
            urgency
                .latest(name)
                .flatMap(latest -> finding(name, jobs, latest))
                .or(() -> neverTried(name, jobs))
                .ifPresent(finding -> warnings.add(warning(name, jobs, finding))));
    return warnings;
  }

  private Optional<Html> finding(String name, List<Job> jobs, LatestAttempts latest) {
    // Workers report attempts with their heartbeat, so a success among newer jobs is not known yet.
    Instant lastDecline = latest.lastDeclineAt().orElse(Instant.EPOCH);
    List<Job> reported =
        jobs.stream().filter(job -> job.failedAt().isBefore(lastDecline.plusSeconds(1))).toList();
    Instant lastSuccess = latest.lastSuccessAt().orElse(Instant.EPOCH);
    List<Job> streak =
        reported.stream().filter(job -> job.failedAt().isAfter(lastSuccess)).toList();
    if (streak.size() >= MIN_FAILURES && lastDecline.isAfter(lastSuccess)) {
      return Optional.of(
          Html.of("A series of <b>{}</b> jobs has failed{}. Workers have reported no successful attempt since.", name, cause(streak)));
    }
    boolean isNearlyAll =
        reported.size() >= MIN_FAILURES
            && latest.declineRate() > MAX_SHARE
            && lastSuccess.plus(Urgency.MAX_LAG).isAfter(lastDecline) // or the rate is of too few
            && !urgency.hasStopped(latest.lastDeclineAt(), latest.lastSuccessAt());
    return Optional.of(
            Html.of("Nearly all of the latest <b>{}</b> attempts with a final outcome have failed.", name))
        .filter(_ -> isNearlyAll);
  }

  /** The statistics of attempts miss jobs that, for example, reach their deadline in the queue. */
  private Optional<Html> neverTried(String name, List<Job> jobs) {
    Instant lastSuccess =
        urgency.latest(name).flatMap(LatestAttempts::lastSuccessAt).orElse(Instant.EPOCH);
    List<Job> untried =
        jobs.stream()
            .filter(job -> !job.hasAttempt() && job.failedAt().isAfter(lastSuccess))
            .toList();
    return Optional.of(
            Html.of("Jobs of <b>{}</b> have failed without an attempt{}.", name, cause(untried)))
        .filter(_ -> untried.size() >= MIN_FAILURES);
  }

  private static Optional<Html> cause(List<Job> jobs) {
    return jobs.stream()
        .flatMap(job -> job.code().stream())
        .collect(groupingBy(code -> code, counting()))
        .entrySet()
        .stream()
        .max(Map.Entry.comparingByValue())
        .map(code -> Html.of(", most often with {}", Labels.code(code.getKey())));
  }

  private Html warning(String name, List<Job> jobs, Html finding) {
    return Html.of(
        "<p class=\"notice caution\">{} {}</p>\n",
        finding,
        context.link(
            criteria.with(SearchCriteria.CONTRACT, name).url(context, "/work"),
            Labels.count(jobs.size(), failed.isWhole())
                + " failed in the last "
                + Labels.lower(period)));
  }
}
