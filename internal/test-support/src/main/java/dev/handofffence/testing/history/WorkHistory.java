package dev.handofffence.testing.history;

import dev.handofffence.testing.history.Fact.Contract;
import dev.handofffence.testing.history.Fact.Declared;
import dev.handofffence.testing.history.Fact.Dispatch;
import dev.handofffence.testing.history.Fact.Effect;
import dev.handofffence.testing.history.Fact.EmptyLookup.Answer;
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
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All {@linkplain Fact facts} about one job, including those about its scope and its store. A fact
 * is a timestamped observation, such as a database row or a provider call. The methods are the
 * queries that each {@link Rule} uses to check the job.
 *
 * <p>An {@link Event} is an entry in the job's stored history, often named after the command that
 * wrote it. Commands come from operators, from reconcilers ({@code reconcile}) and from outcome
 * reports such as webhooks ({@code complete}).
 */
record WorkHistory(UUID id, List<Fact> facts) {

  /** The permits of two consecutive claims of the job. */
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
        all(Permit.class).sorted(Comparator.comparingInt(Permit::generation)).toList();
    return IntStream.range(1, permits.size())
        .mapToObj(i -> new ConsecutiveClaims(permits.get(i - 1), permits.get(i)));
  }

  /** Returns the enqueue calls that returned this job's ID. */
  Stream<Enqueued> enqueueResults() {
    return all(Enqueued.class).filter(observed -> observed.work().equals(id));
  }

  /** Returns the contract, or empty if the job is not in the store. */
  Stream<Contract> contract() {
    return all(Work.class).map(Work::contract);
  }

  /**
   * Returns the job's current state. A job counts as succeeded if it has no dispatch row and has
   * neither failed nor been canceled. {@link Rule#SUCCESS_HAS_ONE_APPLIED_PERMIT} checks that the
   * store agrees.
   */
  String state() {
    return Stream.concat(
            all(Dispatch.class).map(Dispatch::state), all(Finished.class).map(Finished::state))
        .findFirst()
        .orElse("succeeded");
  }

  /**
   * Returns the completion callbacks that ran after the last operator retry, or all of them if the
   * job was never retried.
   */
  List<Fact.Completion> lastCompletions() {
    return all(Fact.Completion.class).filter(observed -> !isRetriedSince(observed.at())).toList();
  }

  /** Counts the events with the given names that were recorded after the job finished. */
  long eventsSinceFinish(String... names) {
    Instant finishedAt =
        Stream.concat(
                all(Finished.class).map(Finished::at), permits("applied").map(Permit::endedAt))
            .flatMap(Stream::ofNullable)
            .findFirst()
            .orElse(Instant.MAX);
    return events(names).filter(event -> event.at().isAfter(finishedAt)).count();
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

  /**
   * Returns the evidence of accepted requests that was valid at the given time. This includes every
   * success that no operator had ruled out, and every pending operation that could still succeed.
   */
  Stream<Evidence> validEvidence(Instant time) {
    return Stream.concat(
            evidence("applied").filter(success -> !isOverruledBefore(success, time)),
            evidence("accepted").filter(pending -> !isRuledOutBefore(pending, time)))
        .filter(evidence -> evidence.at().isBefore(time))
        .filter(evidence -> !isReversedBefore(evidence.reference(), time));
  }

  /** Returns whether the store knew, before the given time, that an operation was taken back. */
  boolean isReversedBefore(@Nullable String reference, Instant time) {
    return all(Fact.Reversal.class)
        .anyMatch(
            reversal -> reversal.reference().equals(reference) && reversal.at().isBefore(time));
  }

  /**
   * Returns whether a reversal voids a success. Only an operator can overrule an earlier reversal.
   */
  boolean isVoid(Fact.CountedSuccess success) {
    return isReversedBefore(success.reference(), Instant.MAX)
        && !(success.isByOperator() && isReversedBefore(success.reference(), success.at()));
  }

  /**
   * Returns whether an operator had decided a conflict against the success before the given time.
   */
  private boolean isOverruledBefore(Evidence success, Instant time) {
    return hasEvent("conflict")
        && events("resolve")
            .anyMatch(
                event -> !event.resultedIn("succeeded") && event.isBetween(success.at(), time));
  }

  /**
   * Returns whether the store knew, before the given time, that the pending operation had no
   * effect.
   */
  private boolean isRuledOutBefore(Evidence pending, Instant time) {
    // A webhook can report the rejection before the worker reports the pending operation.
    Stream<Evidence> rejections =
        evidence("rejected")
            .filter(rejection -> Objects.equals(rejection.reference(), pending.reference()));
    Stream<Event> laterProofs =
        proofsOfNoEffect().filter(proof -> proof.at().isAfter(pending.at()));
    return Stream.concat(rejections, laterProofs).anyMatch(fact -> fact.at().isBefore(time));
  }

  /**
   * Returns the events that prove that no earlier attempt had an effect. A resolution is such a
   * proof if its result is "rejected" or "ruled out".
   *
   * <p>For a keyed job, an attempt that exits with {@code rejected} is also a proof, because all
   * attempts send the same provider key. That exit has no event of its own, so this method uses the
   * {@code failed} or {@code canceled} event that results from it.
   */
  private Stream<Event> proofsOfNoEffect() {
    Stream<Event> resolutions =
        events("resolve", "reconcile", "release").filter(event -> !event.resultedIn("succeeded"));
    boolean isKeyed = senders().allMatch(sender -> sender.safety().equals("provider_keyed"));
    return isKeyed ? Stream.concat(resolutions, events("failed", "canceled")) : resolutions;
  }

  /**
   * Returns whether the evidence contradicts the job's record. It does so if it reports a second
   * effect, an effect that the store had already ruled out, or a success that no attempt explains.
   */
  boolean isConflict(Evidence evidence) {
    if (evidence.is("rejected")
        || evidence.is("ambiguous")
        || isReversedBefore(evidence.reference(), evidence.at())
        || (evidence.is("accepted") && has(Fact.Rejected.class))) {
      return false;
    } else if (evidence.generation() == 0 && !mayHaveSentBefore(evidence.at())) {
      return true;
    }
    boolean wasClaimedAgain =
        evidence.generation() > 0
            && all(Permit.class)
                .filter(next -> next.worker() != null) // the permit of a loss is no claim
                .anyMatch(next ->
                    next.generation() > evidence.generation() && next.at().isBefore(evidence.at()));
    return all(Finished.class).anyMatch(finished -> finished.at().isBefore(evidence.at()))
        || (!isRepeatable()
            && (wasClaimedAgain || all(Effect.class).filter(Effect::responseSent).count() > 1));
  }

  /**
   * Returns whether any attempt, even one that the store has lost, may have called the provider.
   */
  private boolean mayHaveSentBefore(Instant time) {
    return all(Work.class).anyMatch(Work::isPurged)
        || Stream.of(
                all(Fact.HandoffRecord.class),
                all(Permit.class)
                    .filter(permit -> permit.worker() != null)
                    .filter(permit ->
                        needsNoHandoff(permit.generation())
                            || permit.is("unknown")
                            || permit.is("applied")),
                events("late_outcome"),
                all(Fact.Failover.class))
            .flatMap(causes -> causes)
            .anyMatch(cause -> cause.at().isBefore(time));
  }

  /**
   * Returns whether the attempt that lost its lease may have called the provider. This is the case
   * if the attempt has a handoff record or its worker declared {@code IDEMPOTENT}.
   */
  boolean mayHaveSent(Recovered lost) {
    return needsNoHandoff(lost.generation())
        || all(Fact.HandoffRecord.class)
            .anyMatch(handoff -> handoff.generation() == lost.generation());
  }

  /**
   * Returns whether the previous release has recovered the lease of a member of a batch. That
   * release knows no files, so it takes the member's handoff for a request.
   */
  boolean mayLookSentToThePreviousRelease(Recovered lost) {
    return all(Fact.PreviousRelease.class)
            .anyMatch(ended -> ended.generation() == lost.generation())
        && all(Fact.MemberRecord.class)
            .anyMatch(member -> member.generation() == lost.generation());
  }

  /**
   * Returns whether the job may already have been ambiguous when its lease was recovered. The
   * possible causes are a failover, evidence and an earlier attempt.
   *
   * <p>A job that is unsafe to repeat cannot be claimed while it is ambiguous. For such a job, only
   * the causes after the claim count.
   */
  boolean mayHaveBeenAmbiguous(Recovered lost) {
    Instant from = isRepeatable() ? Instant.MIN : lost.claimedAt();
    return Stream.of(
            all(Fact.Failover.class),
            events("failover"),
            all(Evidence.class),
            all(Permit.class).filter(permit -> permit.generation() < lost.generation()))
        .flatMap(causes -> causes)
        .anyMatch(cause -> cause.at().isAfter(from) && cause.at().isBefore(lost.at()));
  }

  /** Returns whether a failover was unacknowledged, or less than an hour old, at that time. */
  boolean isInReplayPeriod(Instant time) {
    return all(Fact.Failover.class)
        .filter(failover -> failover.at().isBefore(time))
        .anyMatch(failover ->
            failover.acknowledgedAt() == null
                || time.isBefore(failover.acknowledgedAt())
                || time.isBefore(failover.at().plus(Duration.ofHours(1))));
  }

  /**
   * Returns whether a command changed the job's start time before the given time. Only two commands
   * do that: a reschedule, and a retry while the job is ready.
   */
  boolean isStartMovedBefore(Instant time) {
    boolean isReady = true;
    for (Event event : all(Event.class).sorted(Comparator.comparing(Event::at)).toList()) {
      if (event.event().equals("reschedule") || (event.event().equals("retry") && isReady)) {
        return event.at().isBefore(time);
      }
      isReady = event.resultedIn("ready");
    }
    return false;
  }

  /** Returns what applies to a claim: its worker's declaration, or else the job's contract. */
  private Stream<Declared> declared(int generation) {
    return Stream.concat(
            all(Declared.class).filter(declared -> declared.generation() == generation),
            all(Work.class)
                .map(row ->
                    new Declared(
                        row.at(),
                        generation,
                        row.contract().safety(),
                        row.contract().idempotencyWindow())))
        .limit(1);
  }

  private boolean needsNoHandoff(int generation) {
    return declared(generation).anyMatch(declared -> declared.safety().equals("idempotent"));
  }

  /** Returns the declarations of the claims that may have sent; without any, the job's contract. */
  private Stream<Declared> senders() {
    List<Declared> senders =
        all(Permit.class)
            .filter(permit -> permit.worker() != null && !isUnsent(permit))
            .flatMap(permit -> declared(permit.generation()))
            .toList();
    return senders.isEmpty() ? declared(0) : senders.stream();
  }

  private boolean isUnsent(Permit permit) {
    return permit.is("no_effect")
        && all(Fact.HandoffRecord.class)
            .noneMatch(handoff -> handoff.generation() == permit.generation());
  }

  /** Returns whether the claims that may still have an effect all declared the same safe repeat. */
  boolean isRepeatable() {
    List<Declared> open =
        all(Permit.class)
            .filter(permit -> permit.worker() != null && !permit.is("no_effect"))
            .flatMap(permit -> declared(permit.generation()))
            .toList();
    List<Declared> declarations = open.isEmpty() ? senders().toList() : open;
    return declarations.stream()
        .allMatch(
            each -> each.isRepeatable() && each.safety().equals(declarations.get(0).safety()));
  }

  /** Returns whether both claims declared the same safety, and that safety allows repeats. */
  boolean isRepeatable(ConsecutiveClaims pair) {
    return declared(pair.first().generation())
        .allMatch(first ->
            first.isRepeatable()
                && declared(pair.next().generation())
                    .allMatch(next -> next.safety().equals(first.safety())));
  }

  /**
   * Returns whether the claim sent nothing, and its worker declared other rules than an earlier
   * one. A worker compares the declarations only after it has claimed the job.
   */
  boolean isRequeuedForItsDeclaration(Permit claim) {
    return isUnsent(claim)
        && all(Permit.class)
            .filter(earlier -> earlier.generation() < claim.generation())
            .flatMap(earlier -> declared(earlier.generation()))
            .anyMatch(earlier -> declared(claim.generation()).anyMatch(earlier::differsFrom));
  }

  /** Returns the answer in this interval that permits the most. */
  private Optional<Answer> strongestAnswer(Instant from, Instant until) {
    return all(Fact.EmptyLookup.class)
        .filter(lookup -> lookup.at().isAfter(from) && !lookup.at().isAfter(until))
        .map(Fact.EmptyLookup::answer)
        .max(Comparator.naturalOrder());
  }

  /** Returns the requests that repeated an unanswered one with only this answer and no live key. */
  Stream<Fact.Request> repeatsAfter(Answer answer) {
    List<Fact.Request> requests =
        all(Fact.Request.class).sorted(Comparator.comparingInt(Fact.Request::generation)).toList();
    return IntStream.range(1, requests.size())
        .filter(i -> reliesOn(answer, requests.get(i - 1), requests.get(i)))
        .mapToObj(requests::get);
  }

  private boolean reliesOn(Answer answer, Fact.Request first, Fact.Request next) {
    boolean isProtected =
        declared(first.generation())
            .anyMatch(each ->
                each.isRepeatable()
                    && (each.window() == null
                        || next.at().isBefore(first.at().plus(each.window()))));
    return !first.isAnswered()
        && !isProtected
        && strongestAnswer(first.at(), next.at()).equals(Optional.of(answer));
  }

  /** Returns whether the first attempt reported, after the second claim, that it may have sent. */
  boolean isReopenedAfter(ConsecutiveClaims pair) {
    return all(Evidence.class)
        .filter(
            report -> !report.is("rejected") && report.generation() == pair.first().generation())
        .anyMatch(report -> report.at().isAfter(pair.next().at()));
  }

  /**
   * Returns whether the job's deadline had passed at the given time. A finished job has no dispatch
   * row, so the deadline is also taken from the enqueue request.
   */
  boolean isPastDeadline(Instant time) {
    return Stream.concat(
            all(Dispatch.class).map(Dispatch::deadline), enqueueResults().map(Enqueued::deadline))
        .flatMap(Stream::ofNullable)
        .anyMatch(deadline -> !time.isBefore(deadline));
  }

  /**
   * Returns whether the given attempt could still be running when the idempotency window ends. The
   * window starts with the first ambiguous attempt, and is the shorter of the two declared ones.
   */
  boolean exceedsIdempotencyWindow(Permit repeat) {
    Stream<Instant> windowEnds =
        permits("unknown")
            .filter(first -> first.generation() < repeat.generation())
            .flatMap(first ->
                Stream.concat(declared(first.generation()), declared(repeat.generation()))
                    .flatMap(declared -> Stream.ofNullable(declared.window()))
                    .map(first.at()::plus));
    return windowEnds.anyMatch(end ->
        contract().anyMatch(contract -> !end.isAfter(repeat.at().plus(contract.attemptTimeout()))));
  }

  /** Returns the earliest due time allowed by the enqueue request. */
  Instant earliestDueTime() {
    Duration delay = enqueueResults().map(Enqueued::delay).findFirst().orElse(Duration.ZERO);
    return all(Work.class).map(row -> row.at().plus(delay)).findFirst().orElse(Instant.MIN);
  }

  /** Returns whether the epoch had been replaced by the given time. */
  boolean isEpochSuperseded(int epoch, Instant time) {
    return all(EpochActivated.class)
        .anyMatch(next -> next.epoch() > epoch && !time.isBefore(next.at()));
  }

  /** Returns whether a restore may have discarded writes from this interval. */
  boolean isPossiblyLostInRestore(Instant from, Instant until) {
    return all(Restored.class)
        .anyMatch(restore -> !from.isAfter(restore.at()) && !until.isBefore(restore.backupTime()));
  }

  /**
   * Returns whether the effect may come from an operator retry that a restore has undone. In that
   * case, the job finished before the backup, and the attempt ran between the backup and the
   * restore.
   */
  boolean isRetryLostInRestore(Effect effect) {
    return all(Restored.class)
        .filter(restore -> !effect.startedAt().isAfter(restore.at()))
        .filter(restore -> !effect.at().isBefore(restore.backupTime()))
        .anyMatch(restore ->
            all(Finished.class).allMatch(finished -> finished.at().isBefore(restore.backupTime())));
  }

  /** Returns whether an operator retried the job at or after the given time. */
  boolean isRetriedSince(Instant time) {
    return events("retry").anyMatch(event -> event.isBetween(time, Instant.MAX));
  }

  /**
   * Returns whether a command made the job ready in this interval. Only commands that can shorten
   * the wait for the next attempt count.
   */
  boolean isMadeReadyBetween(Instant from, Instant until) {
    return events("retry", "reschedule", "resolve", "reconcile", "release")
        .anyMatch(event -> event.resultedIn("ready") && event.isBetween(from, until));
  }

  /**
   * Returns whether a command finished the job as succeeded at or after the given time. The
   * commands {@code resolve}, {@code reconcile} and {@code complete} report the success themselves.
   * The command {@code cancel} can also make a job succeed, if the store already has evidence that
   * its effect happened.
   */
  boolean hasSucceededByCommandSince(Instant time) {
    return events("resolve", "reconcile", "complete", "cancel")
        .anyMatch(event -> event.resultedIn("succeeded") && event.isBetween(time, Instant.MAX));
  }

  /**
   * Returns whether this interval contains a resolution of the job, or a provider's rejection that
   * finished the job.
   */
  boolean isResolvedOrRejectedBetween(Instant from, Instant until) {
    Stream<Event> rejections =
        events("complete")
            .filter(event -> event.resultedIn("failed") || event.resultedIn("canceled"));
    return Stream.concat(events("resolve", "reconcile", "reversed"), rejections)
        .anyMatch(event -> event.isBetween(from, until));
  }

  /** Returns whether the permit's attempt reported its outcome after it had lost its claim. */
  boolean isReportedLate(Permit permit) {
    return all(Event.class)
        .anyMatch(event ->
            event.event().equals("late_outcome") && event.generation() == permit.generation());
  }

  /**
   * Returns whether the second claim began before the retry delay had elapsed. The result is false
   * if the delay cannot be checked. That happens if later evidence has changed the time at which
   * the first permit was settled.
   */
  boolean isPremature(ConsecutiveClaims pair) {
    return !pair.first().hasEndedAfter(pair.next().at())
        && contract()
            .map(contract -> pair.next().at().minus(contract.delayAfter(pair.first().attempt())))
            .anyMatch(pair.first()::hasEndedAfter);
  }

  /**
   * Returns whether a reconciler was called too soon after the job was suspended. For a {@code
   * MANUAL_RESOLUTION} job, which must never be reconciled, the result is always true.
   */
  boolean isPremature(Reconciliation reconciliation) {
    return contract()
        .anyMatch(contract ->
            senders().allMatch(sender -> sender.safety().equals("manual_resolution"))
                || suspendedBefore(reconciliation.at())
                    .filter(since -> !isResending(since, reconciliation.at()))
                    .map(since -> earliestLookup(since, contract))
                    .anyMatch(reconciliation.at()::isBefore));
  }

  /**
   * Returns whether an attempt is running that began after both the suspension and an operator's
   * finding. It first calls the reconciler, without a wait, because no answer rules anything out.
   * An earlier attempt counts too if its worker was stalled, which its late outcome shows.
   */
  private boolean isResending(Instant suspendedAt, Instant time) {
    return all(Permit.class)
        .filter(permit -> permit.at().isBefore(time))
        .filter(permit ->
            (permit.at().isAfter(suspendedAt) && !permit.hasEndedBefore(time))
                || stopsBeforeStartAfter(permit, time))
        .anyMatch(permit -> events("resolve").anyMatch(event -> event.at().isBefore(permit.at())));
  }

  private boolean stopsBeforeStartAfter(Permit permit, Instant time) {
    return events("late_outcome")
        .filter(late -> late.generation() == permit.generation() && late.at().isAfter(time))
        .anyMatch(late -> "stopped_before_start".equals(late.code()));
  }

  /** If a loss is the only doubt, the wait begins when its failover is detected. */
  private Instant earliestLookup(Instant suspendedAt, Contract contract) {
    boolean isOnlyLoss =
        events("failover").anyMatch(loss -> loss.at().isBefore(suspendedAt))
            && all(Permit.class)
                .filter(permit -> permit.at().isBefore(suspendedAt))
                .allMatch(permit -> permit.is("no_effect") && permit.hasEndedBefore(suspendedAt));
    return all(Fact.Failover.class)
        .filter(failover -> isOnlyLoss && failover.at().isBefore(suspendedAt))
        .map(failover -> failover.at().plus(contract.lease()))
        .max(Comparator.naturalOrder())
        .orElse(suspendedAt.plus(contract.reconciliationDelay()));
  }

  /** Returns when the job was last suspended before the given time. */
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
