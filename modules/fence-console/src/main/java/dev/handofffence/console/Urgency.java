package dev.handofffence.console;

import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.ErrorSource;
import dev.handofffence.operator.FailingCall;
import dev.handofffence.operator.FailoverView;
import dev.handofffence.operator.FlowWait;
import dev.handofffence.operator.ProviderView;
import dev.handofffence.operator.WorkerView;
import dev.handofffence.tools.WorkCount;
import dev.handofffence.tools.WorkStatistics;
import dev.handofffence.tools.WorkStatistics.LatestAttempts;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides which problems the console shows in red, apart from the jobs that need attention. These
 * are the conditions under which the shipped {@code prometheus-alerts.yml} pages an operator,
 * without its waiting times. Change both files together.
 */
record Urgency(WorkStatistics statistics, List<ProviderView> providers) {

  static final int MAX_RECOVERING_JOBS = 5;
  static final double OUTAGE_ERROR_RATE = 0.2;
  static final Duration MAX_LAG = Duration.ofMinutes(5);

  /**
   * How long after a contract's last attempt the alert rules still use its error rate. They compute
   * the rate for two more minutes, and keep the last value for another five.
   */
  private static final Duration MAX_SILENCE = Duration.ofMinutes(7);

  /** How long a kind of failure must have been absent, so that one good attempt ends no alert. */
  static final Duration QUIET = Duration.ofMinutes(1);

  static Urgency of(PageContext context) {
    return new Urgency(
        context.operator().tools().statistics(WorkStatistics.Period.HOUR),
        context.operator().flow().providers());
  }

  /**
   * The condition of {@code FenceAttemptsFailing}. A busy contract always has some {@linkplain
   * #recovering recovering} jobs, so they count only if the error rate is high or unknown.
   */
  boolean isFailing(String contract) {
    return openCircuit(contract).isPresent() || hasOutage(contract);
  }

  /** Whether the contract's own attempts fail. An open circuit also holds back its neighbors. */
  boolean hasOutage(String contract) {
    boolean isExcused =
        latest(contract)
            .filter(latest ->
                latest.errorRate() < OUTAGE_ERROR_RATE
                    || hasStopped(latest.lastErrorAt(), Optional.of(latest.lastAt())))
            .isPresent();
    return (jobs(recovering(contract)) > MAX_RECOVERING_JOBS && !isExcused) || isCrashing(contract);
  }

  /** Whether an attempt has ended with an error in the last minutes, and none has disproved it. */
  boolean hasRecentError(String contract) {
    return latest(contract)
        .filter(latest -> !hasStopped(latest.lastErrorAt(), Optional.of(latest.lastAt())))
        .flatMap(LatestAttempts::lastErrorAt)
        .filter(time -> time.plus(MAX_SILENCE).isAfter(statistics.readAt()))
        .isPresent();
  }

  /** Whether a better attempt has followed the last failure, which is not a recent one. */
  boolean hasStopped(Optional<Instant> lastFailure, Optional<Instant> lastBetter) {
    Instant failure = lastFailure.orElse(Instant.EPOCH);
    return lastBetter.filter(failure::isBefore).isPresent()
        && failure.plus(QUIET).isBefore(statistics.readAt());
  }

  /**
   * Whether jobs have waited for a minute, in the queue or after an error, without an attempt going
   * through. That holds whatever the cause is, and however few jobs there are.
   */
  boolean isAtStandstill(String contract) {
    boolean hasQueue =
        statistics.unfinished().stream()
            .filter(count -> count.contract().equals(contract))
            .filter(count -> count.status() == DisplayStatus.QUEUED)
            .anyMatch(count -> count.unpausedAge().compareTo(QUIET) > 0);
    boolean keepsFailing =
        failingFor(recovering(contract)).compareTo(QUIET) > 0
            && latest(contract)
                .filter(latest -> latest.lastErrorAt().equals(Optional.of(latest.lastAt())))
                .isPresent();
    return (hasQueue || keepsFailing) && !isMoving(contract);
  }

  /** Whether an attempt has gone through in the last minute, which includes a decline. */
  boolean isMoving(String contract) {
    return latest(contract).stream()
        .flatMap(latest -> Stream.of(latest.lastSuccessAt(), latest.lastDeclineAt()))
        .flatMap(Optional::stream)
        .anyMatch(time -> time.plus(QUIET).isAfter(statistics.readAt()));
  }

  /**
   * Returns how long a contract's jobs have been failing. The first victims of an outage may no
   * longer be recovering, so the errors since the last success count too.
   */
  Duration outageDuration(String contract) {
    Instant success = latest(contract).flatMap(LatestAttempts::lastSuccessAt).orElse(Instant.EPOCH);
    Stream<Duration> ofErrors =
        statistics.errors().stream()
            .filter(group -> group.contract().equals(contract) && !group.isDeclined())
            .filter(group -> group.lastAt().isAfter(success))
            .map(group -> group.firstAt().isAfter(success) ? group.firstAt() : success)
            .map(start -> Duration.between(start, statistics.readAt()));
    return Stream.concat(ofErrors, Stream.of(failingFor(recovering(contract))))
        .max(Duration::compareTo)
        .orElseThrow();
  }

  Optional<LatestAttempts> latest(String contract) {
    return Optional.ofNullable(statistics.latestAttempts().get(contract));
  }

  /** Returns the contracts that have due or running jobs, but no worker for them. */
  List<String> unserved(List<WorkerView> workers) {
    return statistics.unfinished().stream()
        .filter(
            count -> count.status().isWaitingForWorker() || count.status() == DisplayStatus.RUNNING)
        .filter(count -> workers.stream().noneMatch(worker -> serves(worker, count)))
        .map(WorkCount::contract)
        .distinct()
        .toList();
  }

  /** A draining worker still finishes its running jobs. */
  private static boolean serves(WorkerView worker, WorkCount jobs) {
    return worker.contracts().contains(jobs.contract())
        && (jobs.status() == DisplayStatus.RUNNING
            ? worker.state().isLive()
            : worker.state() == WorkerView.State.RUNNING);
  }

  /** Counts the unfinished jobs of a contract that have a status. */
  long count(String contract, DisplayStatus status) {
    return jobs(
        statistics.unfinished().stream()
            .filter(count -> count.contract().equals(contract) && count.status() == status)
            .toList());
  }

  /**
   * Whether many jobs have lost their leases, and no attempt has ended for a while. The error rate
   * does not reveal such a crash loop, because an attempt that kills its process is never counted.
   */
  private boolean isCrashing(String contract) {
    List<WorkCount> lostLeases =
        recovering(contract).stream()
            .filter(count -> count.code().orElseThrow().startsWith("lease_expired"))
            .toList();
    Instant lastAttempt = latest(contract).map(LatestAttempts::lastAt).orElse(Instant.EPOCH);
    return jobs(lostLeases) > MAX_RECOVERING_JOBS
        && lastAttempt.plus(MAX_SILENCE).isBefore(statistics.readAt());
  }

  /**
   * Returns the jobs that wait for a retry or a lookup after a failure, largest group first. Their
   * code is that of the last unsuccessful attempt, so jobs without a code are left out. So are
   * those with the code {@code awaiting_outcome}: the provider has accepted their request, and only
   * its outcome is overdue, as when a webhook is late.
   */
  List<WorkCount> recovering(String contract) {
    return statistics.unfinished().stream()
        .filter(count -> count.contract().equals(contract))
        .filter(count ->
            count.status() == DisplayStatus.RETRYING || count.status() == DisplayStatus.CHECKING)
        .filter(count -> count.code().filter(code -> !code.equals("awaiting_outcome")).isPresent())
        .toList();
  }

  Optional<ProviderView> openCircuit(String contract) {
    return providers.stream()
        .filter(provider -> hasOpenCircuit(provider) && provider.contracts().contains(contract))
        .findFirst();
  }

  static boolean hasOpenCircuit(ProviderView provider) {
    return provider
        .waiting()
        .filter(wait -> wait.reason() == FlowWait.Reason.CIRCUIT_OPEN)
        .isPresent();
  }

  /** The condition of {@code FenceWorkOverdue}. */
  static boolean isOverdue(WorkCount count) {
    return count.status().isWaitingForWorker() && count.unpausedAge().compareTo(MAX_LAG) > 0;
  }

  /** The condition of {@code FenceCallbacksFailing}. */
  static boolean isUrgent(FailingCall.Count calls) {
    return calls.source() == ErrorSource.CALLBACK;
  }

  /** The condition of {@code FenceFailoverDetected}. */
  static boolean isUrgent(FailoverView failover) {
    return failover.acknowledgedAt().isEmpty();
  }

  static long jobs(List<WorkCount> counts) {
    return counts.stream().mapToLong(WorkCount::count).sum();
  }

  static Duration failingFor(List<WorkCount> counts) {
    return counts.stream()
        .map(WorkCount::failingFor)
        .max(Duration::compareTo)
        .orElse(Duration.ZERO);
  }
}
