package dev.handofffence.testing.history;

import dev.handofffence.testing.history.Fact.AtRest;
import dev.handofffence.testing.history.Fact.Canceled;
import dev.handofffence.testing.history.Fact.Completion;
import dev.handofffence.testing.history.Fact.Disabled;
import dev.handofffence.testing.history.Fact.Dispatch;
import dev.handofffence.testing.history.Fact.Effect;
import dev.handofffence.testing.history.Fact.Enqueued;
import dev.handofffence.testing.history.Fact.Finished;
import dev.handofffence.testing.history.Fact.Handoff;
import dev.handofffence.testing.history.Fact.Invocation;
import dev.handofffence.testing.history.Fact.Permit;
import dev.handofffence.testing.history.Fact.Reconciliation;
import dev.handofffence.testing.history.Fact.Work;
import dev.handofffence.testing.history.WorkHistory.Succession;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/**
 * Promises of the protocol about every Work, in the order of its page.
 *
 * <p>A rule names the facts that break it. It stays silent while they can have an innocent reason:
 * a decision of a person, a restored store, a row that was written again since.
 */
public enum Rule {

  // ---------------------------------------------------------------- 1. Words

  /** Without its Work a dispatch row has no payload and no contract, and never ends. */
  DISPATCH_ROW_HAS_A_WORK("A job has a scope, a contract, a key, a payload and a state.") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return work.has(Work.class) ? Stream.empty() : work.all(Dispatch.class);
    }
  },

  PROVIDER_KEY_IS_THE_WORK("It equals the job id and is the same for every attempt") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return work.all(Effect.class).filter(effect -> !effect.key().equals(work.id()));
    }
  },

  DISPATCH_ROW_GOES_WITH_THE_END("It exists until the job finishes.") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return work.has(Finished.class) ? work.all(Dispatch.class) : Stream.empty();
    }
  },

  /** A row that does not know of the doubt would end as failed after the next refusal. */
  UNRESOLVED_PERMIT_IS_DOUBT("A job is ambiguous if it has an `unresolved` permit") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return work.permits("unresolved")
          .filter(permit -> work.all(Dispatch.class).anyMatch(row -> !row.isInDoubt()));
    }
  },

  // ---------------------------------------------------------------- 2. States

  NO_FAILURE_IN_DOUBT("An ambiguous job never finishes as `failed` or `canceled`.") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return Stream.concat(
              work.all(Permit.class).filter(permit -> !permit.is("no_effect")),
              work.all(Effect.class).filter(effect -> !work.isForgottenSinceTheEnd(effect)))
          .filter(doubt -> work.has(Finished.class));
    }
  },

  /** A Work without a dispatch row, an end and an applied permit is lost. */
  SUCCESS_HAS_ONE_APPLIED_PERMIT("A succeeded job has exactly one `applied` permit.") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      boolean hasSucceeded = !work.has(Dispatch.class) && !work.has(Finished.class);
      return work.all(Work.class)
          .filter(row -> !row.isForgotten())
          .filter(row -> work.permits("applied").count() != (hasSucceeded ? 1 : 0));
    }
  },

  /** A lost lease that is never settled, due Work that is never taken, doubt that never ends. */
  EVERY_WORK_ENDS("while it has a dispatch row, and then `succeeded`, `failed` or `canceled`") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return work.all(Dispatch.class).filter(row -> work.has(AtRest.class));
    }
  },

  // ---------------------------------------------------------------- 3. Time, locks and commits

  /** Runtimes hold the epoch's lock until they commit, so a rotation waits for them. */
  NOTHING_OF_AN_OLD_EPOCH_COMMITS("No transaction of the old epoch commits after the rotation.") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return Stream.concat(
          work.all(Permit.class).filter(permit -> work.isOver(permit.epoch(), permit.at())),
          work.all(Handoff.class)
              .filter(
                  handoff ->
                      work.permits(handoff.worker(), handoff.attempt(), handoff.at())
                          .anyMatch(permit -> work.isOver(permit.epoch(), handoff.at()))));
    }
  },

  /** A permit that was settled before the handoff committed was settled in spite of its lock. */
  HANDOFF_HOLDS_ITS_CLAIM(
      "locks the dispatch row `FOR UPDATE`, so it either waits for an open handoff or skips the job") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return work.all(Handoff.class)
          .filter(
              handoff ->
                  work.permits(handoff.worker(), handoff.attempt(), handoff.at())
                      .allMatch(permit -> permit.isSettledBefore(handoff.at())));
    }
  },

  WHAT_WAS_TOLD_STAYS("An operation is flushed to disk before it is acknowledged.") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return Stream.concat(
              work.answers().filter(told -> !work.has(Work.class)),
              work.all(Canceled.class)
                  .filter(told -> work.all(Finished.class).noneMatch(Finished::isCanceled))
                  .filter(told -> !work.isDecided(told.at(), Instant.MAX)))
          .filter(told -> !work.isLost(told.at(), told.at()));
    }
  },

  // ---------------------------------------------------------------- 4. The life of a Work

  /** The answers to one command name two Works. */
  COMMAND_HAS_ONE_WORK("A job is identified by its scope, contract name and key.") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return work.all(Enqueued.class)
          .filter(told -> !told.work().equals(work.id()))
          .filter(told -> !work.isLost(told.at(), told.at()));
    }
  },

  DISABLED_SCOPE_IS_QUIET(
      "In a disabled scope, no job is enqueued, no attempt starts and no handoff commits.") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return work.all(Disabled.class)
          .flatMap(
              disabled ->
                  Stream.of(
                          work.all(Work.class),
                          work.all(Permit.class).filter(permit -> permit.worker() != null),
                          work.all(Handoff.class))
                      .flatMap(facts -> facts)
                      .filter(fact -> fact.at().isAfter(disabled.at())));
    }
  },

  TAKEN_IN_TIME("is due, and has passed neither its deadline nor its start deadline") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return work.all(Permit.class)
          .filter(permit -> permit.worker() != null)
          .filter(
              permit ->
                  work.isPastDeadline(permit.at())
                      || work.isPastLastStart(permit.at())
                      || (permit.at().isBefore(work.firstDue(permit.attempt()))
                          && !work.isDecided(Instant.MIN, permit.at())));
    }
  },

  /** A later claim that began before, or while, the earlier one was held. */
  CLAIMS_FOLLOW_EACH_OTHER("The lease generation increases with each claim and never decreases.") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return work.successions()
          .filter(
              pair ->
                  pair.next().at().isBefore(pair.first().at())
                      || pair.first().is("admitted")
                      || (pair.first().is("unresolved")
                          && pair.first().isSettledAfter(pair.next().at())))
          .map(Succession::next);
    }
  },

  /** An admitted permit without its lease, and a lease without its permit. */
  CLAIM_AND_PERMIT_ARE_ONE("A worker writes the claim and its permit in one commit.") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return Stream.concat(
          work.permits("admitted")
              .filter(permit -> work.dispatch("leased").noneMatch(permit::isOf)),
          work.dispatch("leased")
              .filter(row -> row.lease() == null || row.lease().isHeld())
              .filter(row -> work.permits("admitted").noneMatch(permit -> permit.isOf(row))));
    }
  },

  NO_PERMIT_NO_EFFECT("The executor runs only after the commit of its permit is confirmed.") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return Stream.concat(
          work.all(Invocation.class).filter(invocation -> !invocation.isPermitted()),
          work.all(Effect.class)
              .filter(effect -> !work.isLost(effect.begunAt(), effect.at()))
              .filter(
                  effect ->
                      work.permits(effect.worker(), effect.attempt(), effect.begunAt())
                          .findAny()
                          .isEmpty()));
    }
  },

  ONE_INVOCATION_FOR_A_PERMIT("A permit admits one invocation.") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return work.all(Invocation.class)
          .filter(last -> !work.isLost(last.at(), last.at()))
          .filter(
              last ->
                  work.all(Invocation.class).filter(last::isNotBefore).count()
                      > work.permits(last.worker(), last.attempt(), last.at()).count());
    }
  },

  /** A claim that was handed back, or whose worker said that nothing was sent. */
  NO_EFFECT_MEANS_NONE("Releasing a claim settles its permit as `no_effect`") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return work.all(Effect.class)
          .filter(effect -> !work.isLost(effect.begunAt(), effect.at()))
          .filter(
              effect ->
                  work.permits(effect.worker(), effect.attempt(), effect.begunAt())
                      .allMatch(permit -> permit.is("no_effect")));
    }
  },

  LEASE_HAS_AN_END("A lease never extends beyond the attempt timeout or the deadline.") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return work.dispatch("leased")
          .filter(
              row ->
                  row.lease() == null
                      || work.isPastDeadline(row.lease().until().minusNanos(1_000))
                      || work.contract()
                          .anyMatch(contract -> row.lease().isLongerThan(contract.longestLease())));
    }
  },

  /** A success that neither an answer of the provider to this claim nor a decision explains. */
  SUCCESS_IS_OF_ITS_CLAIM(
      "Recording an outcome requires the exact claim, checked on the locked row.") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return work.permits("applied")
          .filter(
              permit ->
                  work.all(Effect.class)
                      .filter(effect -> permit.isSettledAfter(effect.at()))
                      .noneMatch(
                          effect ->
                              (effect.isAnswered()
                                      && permit.isOf(effect.worker(), effect.attempt()))
                                  || work.isDecided(permit.at(), Instant.MAX)));
    }
  },

  SUCCESS_IS_IN_TIME("A success is accepted only before the deadline.") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return work.permits("applied")
          .filter(permit -> permit.settledAt() != null && work.isPastDeadline(permit.settledAt()))
          .filter(permit -> !work.isDecided(permit.at(), Instant.MAX));
    }
  },

  /** An end that was told twice, wrongly or too early, or never. */
  END_IS_TOLD_ONCE("deletes the event and runs the callback in one transaction") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      List<Completion> told = work.lastTold();
      return Stream.concat(
          told.stream().filter(end -> told.size() > 1 || !end.state().equals(work.state())),
          work.all(Work.class)
              .filter(row -> row.contract().isTold() && told.isEmpty() && work.has(AtRest.class)));
    }
  },

  // ---------------------------------------------------------------- 5. What follows an attempt

  UNKNOWN_OUTCOME_IS_NOT_REPEATED(
      "Suspended as `reconciliation_required` until the reconciler or an operator resolves it") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return work.successions()
          .filter(pair -> !work.isRepeatable() && !pair.first().is("no_effect"))
          .map(Succession::next);
    }
  },

  NO_SECOND_EFFECT(
      "The evidence must show that the effect has not happened and can no longer happen.") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return work.all(Effect.class).skip(1).filter(second -> !work.isRepeatable());
    }
  },

  ATTEMPTS_ARE_LIMITED("At least one attempt remains.") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return work.contract()
          .flatMap(
              contract ->
                  work.all(Permit.class)
                      .filter(permit -> permit.attempt() > contract.maxAttempts()));
    }
  },

  /** Decisions make Work ready at once, and a late report hides when the earlier one came. */
  RETRY_WAITS("The retry delay after attempt n is min(maxDelay, initialDelay × 2^(n-1)).") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return work.successions()
          .filter(pair -> pair.next().attempt() > pair.first().attempt())
          .filter(pair -> work.isTooSoon(pair))
          .filter(pair -> !work.isDecided(pair.first().at(), pair.next().at()))
          .filter(pair -> !work.isReportedLate(pair.first()))
          .map(Succession::next);
    }
  },

  // ---------------------------------------------------------------- 6. The fence

  /** An effect whose handoff is not in the ledger. */
  SENT_AFTER_THE_COMMIT("A handoff counts only after its commit is verified.") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return work.all(Effect.class)
          .filter(effect -> !work.isLost(effect.begunAt(), effect.at()))
          .filter(effect -> work.all(Handoff.class).noneMatch(effect::isAllowedBy));
    }
  },

  // ---------------------------------------------------------------- 7. Decisions

  RECONCILER_IS_ASKED_IN_TIME(
      "only after the retry delay plus one lease duration, and never for `MANUAL_RESOLUTION`") {
    @Override
    Stream<? extends Fact> breaking(WorkHistory work) {
      return work.all(Reconciliation.class).filter(work::isTooSoon);
    }
  };

  private final String sentence;

  Rule(String sentence) {
    this.sentence = sentence;
  }

  /**
   * Returns what the rule holds.
   *
   * @return words of {@code docs/protocol.md}
   */
  public String sentence() {
    return sentence;
  }

  /** The facts that break the rule. */
  List<Fact> breaches(WorkHistory work) {
    return breaking(work).<Fact>map(fact -> fact).toList();
  }

  abstract Stream<? extends Fact> breaking(WorkHistory work);
}
