package dev.handofffence.testing.history;

import dev.handofffence.testing.history.Fact.Contract;
import dev.handofffence.testing.history.Fact.Dispatch;
import dev.handofffence.testing.history.Fact.Effect;
import dev.handofffence.testing.history.Fact.Enqueued;
import dev.handofffence.testing.history.Fact.EpochActivated;
import dev.handofffence.testing.history.Fact.Event;
import dev.handofffence.testing.history.Fact.Evidence;
import dev.handofffence.testing.history.Fact.Finished;
import dev.handofffence.testing.history.Fact.Permit;
import dev.handofffence.testing.history.Fact.Reconciliation;
import dev.handofffence.testing.history.Fact.Recovered;
import dev.handofffence.testing.history.Fact.Restored;
import dev.handofffence.testing.history.Fact.Work;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** All facts about one job, its scope and its store. */
record WorkHistory(UUID id, List<Fact> facts) {

  /** Two consecutive claims. */
  record ConsecutiveClaims(Permit first, Permit next) {}

  <F extends Fact> Stream<F> all(Class<F> kind) {
    return facts.stream().filter(kind::isInstance).map(kind::cast);
  }

  boolean has(Class<? extends Fact> kind) {
    return all(kind).findAny().isPresent();
  }

  Stream<Dispatch> dispatch(String state) {
    return all(Dispatch.class).filter(row -> row.state().equals(state));
  }

  Stream<Permit> permits(String state) {
    return all(Permit.class).filter(permit -> permit.is(state));
  }

  /** Returns the permits that could have authorized this attempt at the given time. */
  Stream<Permit> permits(UUID worker, int attempt, Instant time) {
    return all(Permit.class)
        .filter(permit -> permit.belongsTo(worker, attempt) && !permit.at().isAfter(time));
  }

  Stream<ConsecutiveClaims> consecutiveClaims() {
    List<Permit> permits =
        all(Permit.class).sorted(Comparator.comparing(Permit::generation)).toList();
    return IntStream.range(1, permits.size())
        .mapToObj(i -> new ConsecutiveClaims(permits.get(i - 1), permits.get(i)));
  }

  /** Returns the enqueue results with this job's id. */
  Stream<Enqueued> enqueueResults() {
    return all(Enqueued.class).filter(observed -> observed.work().equals(id));
  }

  /** Returns the contract, or empty if the job is not in the store. */
  Stream<Contract> contract() {
    return all(Work.class).map(Work::contract);
  }

  /** Returns the job's current state. */
  String state() {
    return Stream.concat(
            all(Dispatch.class).map(Dispatch::state), all(Finished.class).map(Finished::state))
        .findFirst()
        .orElse("succeeded");
  }

  /** Returns the completion callbacks since the last operator command. */
  List<Fact.Completion> lastCompletions() {
    return all(Fact.Completion.class)
        .filter(observed -> !hasCommandBetween(observed.at(), Instant.MAX))
        .toList();
  }

  Stream<Event> events(String... names) {
    return all(Event.class).filter(event -> List.of(names).contains(event.event()));
  }

  boolean hasEvent(String name) {
    return events(name).findAny().isPresent();
  }

  Stream<Evidence> evidence(String kind) {
    return all(Evidence.class).filter(evidence -> evidence.is(kind));
  }

  /** Returns the earlier successes, and the pending operations that nothing has ruled out. */
  Stream<Evidence> validEvidence(Instant time) {
    return Stream.concat(
            evidence("applied"),
            evidence("pending")
                .filter(pending -> evidence("rejected").findAny().isEmpty())
                .filter(
                    pending ->
                        events("resolve", "reconcile", "failed")
                            .map(Event::at)
                            .noneMatch(at -> at.isAfter(pending.at()) && at.isBefore(time))))
        .filter(evidence -> evidence.at().isBefore(time));
  }

  /** Returns whether the evidence reports a second effect or one that had been ruled out. */
  boolean isConflict(Evidence evidence) {
    if (evidence.is("rejected") || (evidence.is("pending") && has(Fact.Rejected.class))) {
      return false;
    }
    boolean wasClaimedAgain =
        evidence.generation() > 0
            && all(Permit.class)
                .anyMatch(
                    next ->
                        next.generation() > evidence.generation()
                            && next.at().isBefore(evidence.at()));
    return all(Finished.class).anyMatch(finished -> finished.at().isBefore(evidence.at()))
        || (!isRepeatable()
            && (wasClaimedAgain || all(Effect.class).filter(Effect::responseSent).count() > 1));
  }

  boolean mayHaveSent(Recovered lost) {
    return contract().anyMatch(contract -> contract.safety().equals("idempotent"))
        || all(Fact.HandoffRecord.class)
            .anyMatch(handoff -> handoff.generation() == lost.generation());
  }

  /** A job that is unsafe to repeat is never ambiguous when it is claimed. */
  boolean mayHaveBeenAmbiguous(Recovered lost) {
    Instant from = isRepeatable() ? Instant.MIN : lost.claimedAt();
    return Stream.of(
            all(EpochActivated.class).filter(activated -> activated.epoch() > 1),
            all(Fact.Failover.class),
            events("failover"),
            all(Evidence.class),
            all(Permit.class).filter(permit -> permit.generation() < lost.generation()))
        .flatMap(causes -> causes)
        .anyMatch(cause -> cause.at().isAfter(from) && cause.at().isBefore(lost.at()));
  }

  /** Considers only the first hour, which is the minimum for every contract. */
  boolean isInReplayPeriod(Instant time) {
    return all(Fact.Failover.class)
        .anyMatch(
            failover ->
                failover.at().isBefore(time)
                    && time.isBefore(failover.at().plus(Duration.ofHours(1))));
  }

  /** Returns whether the job was rescheduled, or retried while it was ready. */
  boolean isStartMovedBefore(Instant time) {
    boolean isReady = true;
    for (Event event : all(Event.class).sorted(Comparator.comparing(Event::at)).toList()) {
      if (event.event().equals("reschedule") || (event.event().equals("retry") && isReady)) {
        return event.at().isBefore(time);
      }
      isReady = "ready".equals(event.code());
    }
    return false;
  }

  boolean isRepeatable() {
    return contract().allMatch(Contract::isRepeatable);
  }

  /** Uses the requested deadline too, because the store drops it when the job finishes. */
  boolean isPastDeadline(Instant time) {
    return Stream.concat(
            all(Dispatch.class).map(Dispatch::deadline), enqueueResults().map(Enqueued::deadline))
        .flatMap(Stream::ofNullable)
        .anyMatch(deadline -> !time.isBefore(deadline));
  }

  /** Returns whether the attempt could outlast the window of an earlier unresolved attempt. */
  boolean exceedsIdempotencyWindow(Permit repeat) {
    return contract()
        .filter(contract -> contract.idempotencyWindow() != null)
        .map(
            contract ->
                repeat.at().plus(contract.attemptTimeout()).minus(contract.idempotencyWindow()))
        .anyMatch(
            windowStart ->
                permits("unresolved").anyMatch(first -> !first.at().isAfter(windowStart)));
  }

  /** Returns the earliest due time allowed by the request and the retry schedule. */
  Instant earliestDueTime(int attempt) {
    return all(Work.class)
        .map(row -> row.at().plus(delay(row.contract().retrySchedule(), attempt)))
        .findFirst()
        .orElse(Instant.MIN);
  }

  private Duration delay(List<Duration> retrySchedule, int attempt) {
    return retrySchedule.isEmpty()
        ? enqueueResults().map(Enqueued::delay).findFirst().orElse(Duration.ZERO)
        : retrySchedule.get(Math.min(attempt, retrySchedule.size()) - 1);
  }

  /** Returns whether the epoch had been replaced by the given time. */
  boolean isEpochSuperseded(int epoch, Instant time) {
    return all(EpochActivated.class)
        .anyMatch(next -> next.epoch() > epoch && !time.isBefore(next.at()));
  }

  /** Returns whether a restore may have discarded writes from this interval. */
  boolean mayBeLostInRestore(Instant from, Instant until) {
    return all(Restored.class)
        .anyMatch(restore -> !from.isAfter(restore.at()) && !until.isBefore(restore.backupTime()));
  }

  /**
   * Returns whether the finished job was retried and a restore then discarded the retry. Does not
   * apply to a job that finished after the restore.
   */
  boolean isRetryLostInRestore(Effect effect) {
    return all(Restored.class)
        .filter(restore -> !effect.startedAt().isAfter(restore.at()))
        .filter(restore -> !effect.at().isBefore(restore.backupTime()))
        .anyMatch(
            restore ->
                all(Finished.class)
                    .allMatch(finished -> finished.at().isBefore(restore.backupTime())));
  }

  /** Returns whether an operator or reconciler issued a command in this interval. */
  boolean hasCommandBetween(Instant from, Instant until) {
    return all(Event.class)
        .filter(event -> event.actor() != null)
        .filter(event -> !List.of("late_outcome", "outcome").contains(event.event()))
        .anyMatch(event -> !event.at().isBefore(from) && !event.at().isAfter(until));
  }

  /**
   * Whether the worker of a claim reported its outcome after another worker had recovered the job.
   */
  boolean isReportedLate(Permit permit) {
    return all(Event.class)
        .anyMatch(
            event ->
                event.event().equals("late_outcome") && event.generation() == permit.generation());
  }

  /**
   * Returns whether an attempt started before its retry delay elapsed. Ignores retry schedules, and
   * permits whose settlement time was overwritten by later evidence.
   */
  boolean isPremature(ConsecutiveClaims pair) {
    return !pair.first().isSettledAfter(pair.next().at())
        && contract()
            .filter(contract -> contract.retrySchedule().isEmpty())
            .map(contract -> pair.next().at().minus(contract.delayAfter(pair.first().attempt())))
            .anyMatch(pair.first()::isSettledAfter);
  }

  /**
   * Returns whether a reconciler was called too early or for a job that does not allow
   * reconciliation.
   */
  boolean isPremature(Reconciliation reconciliation) {
    return contract()
        .anyMatch(
            contract ->
                contract.safety().equals("manual_resolution")
                    || suspendedBefore(reconciliation.at())
                        .map(since -> since.plus(contract.reconciliationDelay()))
                        .anyMatch(reconciliation.at()::isBefore));
  }

  /** Returns the last suspension before the given time. */
  private Stream<Instant> suspendedBefore(Instant time) {
    return all(Event.class)
        .filter(event -> event.event().equals("suspended"))
        .map(Event::at)
        .filter(time::isAfter)
        .max(Comparator.naturalOrder())
        .stream();
  }

  /** Returns all facts in chronological order. */
  List<String> timeline() {
    return facts.stream().sorted(Comparator.comparing(Fact::at)).map(Fact::toString).toList();
  }
}
