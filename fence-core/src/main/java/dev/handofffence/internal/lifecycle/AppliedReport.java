package dev.handofffence.internal.lifecycle;

import dev.handofffence.internal.ledger.Request;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A settlement report whose lines have been recorded as facts of their jobs. The operator vouches
 * that it lists every operation of its contracts between {@code from} and {@code to}.
 *
 * @param failoverNo the latest failover before the first line was recorded; 0 if there was none
 * @param destinations the providers and accounts of which it {@linkplain #destinationShownBy shows}
 *     an operation
 * @param ignored its lines that have not been recorded
 */
public record AppliedReport(
    Instant from, Instant to, int failoverNo, Set<String> destinations, IgnoredLines ignored) {

  /**
   * How long a report must begin before a failover's <em>loss interval</em>, the period in which
   * claims may have been lost. The store has no record of a lost payment, so it cannot notice that
   * a report omits one. It does know the payments from before the interval, and a report that omits
   * those reveals itself as incomplete.
   */
  private static final Duration OVERLAP = Duration.ofHours(1);

  /** Returns the latest start of a report that covers a loss interval with the given start. */
  public static Instant latestStart(Instant lostAfter) {
    return lostAfter.minus(OVERLAP).truncatedTo(ChronoUnit.SECONDS);
  }

  /**
   * Returns the destination of which a report has an operation if it lists this job. A line does
   * not say where it was paid, so a job that may have used several destinations shows none.
   *
   * @param from the start of the report's period
   */
  public static Optional<String> destinationShownBy(Job job, Instant from) {
    Set<String> used = destinationsOf(job.ledger().requests().all());
    if (!used.isEmpty()) {
      return used.stream().findAny().filter(any -> used.size() == 1);
    }
    return Optional.ofNullable(job.context.route())
        .filter(route -> route.changedAt() == null || route.changedAt().isBefore(from))
        .map(route -> route.declaration().destination());
  }

  /**
   * Whether the report has an operation of each destination to which a lost attempt of the job may
   * have gone. If two tenants have their own bank accounts, the statement of one lacks every payout
   * of the other. A loss without a destination may have used the one that the workers now declare.
   */
  boolean coversDestinationsOf(Job job) {
    Job.Route route = job.context.route();
    String declared = route == null ? null : route.declaration().destination();
    return job.ledger().requests().openLosses().stream()
        .map(loss -> loss.declared().destination())
        .map(destination -> destination == null ? declared : destination)
        .filter(Objects::nonNull)
        .allMatch(destinations::contains);
  }

  private static Set<String> destinationsOf(List<Request> requests) {
    return requests.stream()
        .map(request -> request.declared().destination())
        .filter(Objects::nonNull)
        .collect(Collectors.toSet());
  }

  boolean includes(Instant start, Instant end) {
    return !from.isAfter(start) && !to.isBefore(end);
  }

  /**
   * Whether there has been a failover since the report was applied. Suppose that the database fails
   * over again while the operator reads the preview of a release. That can lose the lines that were
   * just recorded, even if no send was lost. The paid jobs would then look unpaid, so the report
   * must be applied again.
   */
  boolean mayHaveLostLines(int latestFailover) {
    return latestFailover != failoverNo;
  }
}
