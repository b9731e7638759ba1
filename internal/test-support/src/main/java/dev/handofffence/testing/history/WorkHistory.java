package dev.handofffence.testing.history;

import dev.handofffence.testing.history.Fact.Activated;
import dev.handofffence.testing.history.Fact.Contract;
import dev.handofffence.testing.history.Fact.Dispatch;
import dev.handofffence.testing.history.Fact.Effect;
import dev.handofffence.testing.history.Fact.Enqueued;
import dev.handofffence.testing.history.Fact.Event;
import dev.handofffence.testing.history.Fact.Finished;
import dev.handofffence.testing.history.Fact.Permit;
import dev.handofffence.testing.history.Fact.Reconciliation;
import dev.handofffence.testing.history.Fact.Restored;
import dev.handofffence.testing.history.Fact.Work;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Everything that is known about one Work, its scope and its store, and how to ask about it. */
record WorkHistory(UUID id, List<Fact> facts) {

  /** Two claims of the Work, one right after the other. */
  record Succession(Permit first, Permit next) {}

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

  /** The permits that can have allowed this worker this attempt at this moment. */
  Stream<Permit> permits(UUID worker, int attempt, Instant moment) {
    return all(Permit.class)
        .filter(permit -> permit.isOf(worker, attempt) && !permit.at().isAfter(moment));
  }

  Stream<Succession> successions() {
    List<Permit> permits =
        all(Permit.class).sorted(Comparator.comparing(Permit::generation)).toList();
    return IntStream.range(1, permits.size())
        .mapToObj(i -> new Succession(permits.get(i - 1), permits.get(i)));
  }

  /** Answer to the application's command, if the answer named this Work. */
  Stream<Enqueued> answers() {
    return all(Enqueued.class).filter(told -> told.work().equals(id));
  }

  /** The contract; none when the store does not know the Work. */
  Stream<Contract> contract() {
    return all(Work.class).map(Work::contract);
  }

  /** The state in which the Work is. */
  String state() {
    return Stream.concat(
            all(Dispatch.class).map(Dispatch::state), all(Finished.class).map(Finished::state))
        .findFirst()
        .orElse("succeeded");
  }

  /** Answer after the last decision of a person. */
  List<Fact.Completion> lastTold() {
    return all(Fact.Completion.class).filter(told -> !isDecided(told.at(), Instant.MAX)).toList();
  }

  boolean isRepeatable() {
    return contract().allMatch(Contract::isRepeatable);
  }

  /**
   * Whether the deadline has passed. The store forgets it with the end; the application does not.
   */
  boolean isPastDeadline(Instant moment) {
    return Stream.concat(
            all(Dispatch.class).map(Dispatch::deadline), answers().map(Enqueued::deadline))
        .flatMap(Stream::ofNullable)
        .anyMatch(deadline -> !moment.isBefore(deadline));
  }

  /**
   * Whether the contract lets no attempt begin any more: its age counts from when the Work was due
   * first. Where no caller was answered, the delay of the request is not known.
   */
  boolean isPastLastStart(Instant moment) {
    return all(Work.class)
        .filter(row -> row.contract().maxAge() != null)
        .filter(row -> !row.contract().plan().isEmpty() || answers().findAny().isPresent())
        .anyMatch(row -> !moment.isBefore(firstDue(1).plus(row.contract().maxAge())));
  }

  /** When an attempt is due at the earliest, by the request and by the attempt plan. */
  Instant firstDue(int attempt) {
    return all(Work.class)
        .map(row -> row.at().plus(delay(row.contract().plan(), attempt)))
        .findFirst()
        .orElse(Instant.MIN);
  }

  private Duration delay(List<Duration> plan, int attempt) {
    return plan.isEmpty()
        ? answers().map(Enqueued::delay).findFirst().orElse(Duration.ZERO)
        : plan.get(Math.min(attempt, plan.size()) - 1);
  }

  /** Whether another epoch had followed this one. */
  boolean isOver(int epoch, Instant moment) {
    return all(Activated.class)
        .anyMatch(next -> next.epoch() > epoch && !moment.isBefore(next.at()));
  }

  /** Whether a restore can have taken away what the store recorded in this time. */
  boolean isLost(Instant from, Instant until) {
    return all(Restored.class)
        .anyMatch(restore -> !from.isAfter(restore.at()) && !until.isBefore(restore.stateOf()));
  }

  /**
   * Whether a person had let the ended Work run again, and the store was then restored to a state
   * between the end and that. An end that was recorded after the restore is no such case.
   */
  boolean isForgottenSinceTheEnd(Effect effect) {
    return all(Restored.class)
        .filter(restore -> !effect.begunAt().isAfter(restore.at()))
        .filter(restore -> !effect.at().isBefore(restore.stateOf()))
        .anyMatch(
            restore -> all(Finished.class).allMatch(end -> end.at().isBefore(restore.stateOf())));
  }

  /** Whether a person or a reconciler decided about the Work in this time. */
  boolean isDecided(Instant from, Instant until) {
    return all(Event.class)
        .filter(event -> event.actor() != null)
        .anyMatch(event -> !event.at().isBefore(from) && !event.at().isAfter(until));
  }

  /** Whether the worker of a claim reported after another one had taken over. */
  boolean isReportedLate(Permit permit) {
    return all(Event.class)
        .anyMatch(
            event ->
                event.event().equals("late_outcome") && event.generation() == permit.generation());
  }

  /**
   * Whether an attempt began before the retry delay had passed. An attempt plan has no delays. A
   * permit that was settled after the next one was granted has got its state for a second time, by
   * a proof: when it was settled first is not known any more.
   */
  boolean isTooSoon(Succession pair) {
    return !pair.first().isSettledAfter(pair.next().at())
        && contract()
            .filter(contract -> contract.plan().isEmpty())
            .map(contract -> pair.next().at().minus(contract.delayAfter(pair.first().attempt())))
            .anyMatch(pair.first()::isSettledAfter);
  }

  /** Whether a reconciler was asked before the retry delay and one lease had passed, or at all. */
  boolean isTooSoon(Reconciliation question) {
    return contract()
        .anyMatch(
            contract ->
                contract.safety().equals("manual_resolution")
                    || suspendedBefore(question.at())
                        .map(since -> since.plus(contract.pauseBeforeQuestions()))
                        .anyMatch(question.at()::isBefore));
  }

  /** When the Work was suspended, for the last time before a moment. */
  private Stream<Instant> suspendedBefore(Instant moment) {
    return all(Event.class)
        .filter(event -> event.event().equals("suspended"))
        .map(Event::at)
        .filter(moment::isAfter)
        .max(Comparator.naturalOrder())
        .stream();
  }

  /** All facts in the order of time. */
  List<String> timeline() {
    return facts.stream().sorted(Comparator.comparing(Fact::at)).map(Fact::toString).toList();
  }
}
