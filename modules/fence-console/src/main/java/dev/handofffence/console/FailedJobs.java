package dev.handofffence.console;

import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.tools.ErrorGroup;
import dev.handofffence.tools.WorkStatistics;
import dev.handofffence.tools.WorkStatistics.Bucket;
import dev.handofffence.tools.WorkStatistics.Period;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The overview's count of the jobs that an attempt has failed in its period. A failed job needs no
 * attention, because a decline is routine, but nearly all jobs failing is a defect.
 */
final class FailedJobs {

  /** The condition of {@code FenceJobsFailing} in {@code prometheus-alerts.yml}. */
  private static final int MIN_FAILURES = 6;

  private static final double MAX_SHARE = 0.9;
  private static final int RECENT_MINUTES = 30;

  private final PageContext context;
  private final WorkStatistics statistics;
  private final Period period;
  private final String contract;

  /** An empty contract name selects all contracts. */
  FailedJobs(PageContext context, WorkStatistics statistics, Period period, String contract) {
    this.context = context;
    this.statistics = statistics;
    this.period = period;
    this.contract = contract;
  }

  Html tile() {
    return Html.of(
        "<li><a href=\"{}\"><b>{}</b> Failed, last {}</a></li>\n",
        context.path(jobs(contract)),
        Labels.count(statistics.total(Bucket::declined)),
        Labels.lower(period));
  }

  private String jobs(String name) {
    return OverviewPage.jobs(name, DisplayStatus.FAILED) + "&since=" + Labels.lower(period);
  }

  /** Warns of each contract whose jobs nearly all fail, in the period or in the last half hour. */
  List<Html> warnings() {
    List<Html> warnings = new ArrayList<>();
    for (String name : suspects()) {
      WorkStatistics own = context.operator().tools().statistics(period, name);
      long failed = own.total(Bucket::declined);
      List<Bucket> buckets = own.buckets();
      // The bucket in which the half hour begins counts in full.
      int recent = period == Period.DAY ? 2 : RECENT_MINUTES + 1;
      if (isNearlyAll(buckets)
          || isNearlyAll(buckets.subList(buckets.size() - recent, buckets.size()))) {
        warnings.add(
            Html.of(
                "<p class=\"notice caution\">Nearly all <b>{}</b> jobs fail: {} in the last {}. {}</p>\n",
                name,
                Labels.count(failed),
                Labels.lower(period),
                context.link(jobs(name), "Show failed jobs")));
      }
    }
    return warnings;
  }

  /** Returns the contracts that can have enough failures. The list of causes may be incomplete. */
  private List<String> suspects() {
    Map<String, Long> listed =
        statistics.errors().stream()
            .filter(ErrorGroup::isDeclined)
            .collect(Collectors.toMap(ErrorGroup::contract, ErrorGroup::attempts, Long::sum));
    long unlisted =
        statistics.total(Bucket::declined)
            - listed.values().stream().mapToLong(Long::longValue).sum();
    return (contract.isEmpty() ? statistics.contracts() : List.of(contract))
        .stream().filter(name -> listed.getOrDefault(name, 0L) + unlisted >= MIN_FAILURES).toList();
  }

  private static boolean isNearlyAll(List<Bucket> buckets) {
    long failed = buckets.stream().mapToLong(Bucket::declined).sum();
    long others = buckets.stream().mapToLong(each -> each.succeeded() + each.accepted()).sum();
    return failed >= MIN_FAILURES && failed > MAX_SHARE * (failed + others);
  }
}
