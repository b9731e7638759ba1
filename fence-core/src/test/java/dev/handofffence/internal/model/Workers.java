package dev.handofffence.internal.model;

import dev.handofffence.internal.model.Actor.Step;
import dev.handofffence.internal.model.Setup.Feature;
import dev.handofffence.internal.model.Tables.Dispatch;
import dev.handofffence.internal.model.Tables.Permit;
import java.util.Set;

/** The steps of workers and their executors (sections 4 to 6 of the protocol). */
final class Workers extends Steps {

  Workers(Setup setup, Set<Rule> rules, Locking locking, Sink sink) {
    super(setup, rules, locking, sink);
  }

  @Override
  void generate() {
    for (int workerId = 0; workerId < State.WORKERS; workerId++) {
      switch (s.actors[workerId].step) {
        case CLAIMED -> {
          start(workerId);
          releaseClaim(workerId);
        }
        case IN_HANDOFF -> decideHandoff(workerId);
        case COMMIT_UNKNOWN -> verifyCommit(workerId);
        case PREPARED -> send(workerId);
        case RETURNED -> report(workerId);
        default -> {
          claim(workerId);
          settleOverdue(workerId);
        }
      }
    }
  }

  private void claim(int workerId) {
    // Without this rule, the worker may have read the epoch before the rotation.
    boolean isActiveEpoch = isActiveEpoch(workerId) || !has(Rule.EPOCH_IS_READ_UNDER_ITS_LOCK);
    transact(
        workerId,
        Transaction.CLAIM,
        "claims the job",
        isActiveEpoch
            && transitions.mayClaim(s.now, s.actors[workerId].epoch)
            && s.now.hasClaimsLeft(),
        (next, self) -> {
          next.expect(self.epoch == next.now.epoch, Invariant.OLD_EPOCH_WRITES_NOTHING);
          next.expect(!next.ackedCancel, Invariant.CANCELED_IS_NOT_CLAIMED);
          next.expect(!next.now.deadlinePassed, Invariant.CLAIMED_ONLY_WHEN_DUE);
          next.expect(
              !next.now.beforeStartTime || next.wasStartedEarly, Invariant.CLAIMED_ONLY_WHEN_DUE);
          transitions.claim(next.now);
          if (!setup.has(Feature.FENCE)
              && setup.contract().safety() != Contract.Safety.IDEMPOTENT) {
            next.now.ledger |= 1 << next.now.generation; // the handoff is not a separate step
          }
        },
        (next, self) -> {
          int generationBit = 1 << next.now.generation;
          next.expect(
              (next.ackedGenerations & generationBit) == 0, Invariant.GENERATION_IS_USED_ONCE);
          next.ackedGenerations |= generationBit;
          assignClaim(self, next.now.generation);
        },
        (next, self) -> {
          if (!has(Rule.PERMIT_IS_CONFIRMED)) {
            assignClaim(self, next.now.generation + (next.now.dispatch == Dispatch.LEASED ? 0 : 1));
          }
        });
  }

  private static void assignClaim(Actor worker, int generation) {
    worker.generation = generation;
    worker.step = Step.CLAIMED;
  }

  private void settleOverdue(int workerId) {
    if (!has(Rule.RECORD_IS_READ_AFTER_LOCK)
        && s.now.dispatch == Dispatch.LEASED
        && !s.now.hasHandoff()) {
      step(workerId, "finds no handoff record", (next, self) -> self.sawNoRecord = true);
    }
    transact(
        workerId,
        Transaction.RECOVER_OVERDUE,
        "recovers the overdue job",
        isActiveEpoch(workerId) && transitions.isOverdue(s.now) && has(Rule.OVERDUE_IS_SETTLED),
        (next, self) -> {
          next.expect(self.epoch == next.now.epoch, Invariant.OLD_EPOCH_WRITES_NOTHING);
          boolean mayHaveSent =
              next.now.ambiguous
                  || next.now.hasHandoff()
                  || setup.contract().safety() == Contract.Safety.IDEMPOTENT;
          int records = next.now.ledger;
          next.now.ledger = self.sawNoRecord ? 0 : records;
          transitions.settleOverdue(next.now);
          next.now.ledger = records;
          next.expect(mayHaveSent || !next.now.ambiguous, Invariant.AMBIGUITY_HAS_A_CAUSE);
        });
  }

  private void start(int workerId) {
    if (!setup.has(Feature.FENCE)) {
      send(workerId);
    } else if (tryLock(workerId, Transaction.HANDOFF)) {
      if (isActiveEpoch(workerId) && mayHandOff(s.actors[workerId]) && isInTime()) {
        step(workerId, "starts, and its handoff locks the rows", advanceTo(Step.IN_HANDOFF));
      } else {
        step(workerId, "starts, and the fence refuses", exitWith(Exit.RETRY));
      }
    }
  }

  private boolean mayHandOff(Actor worker) {
    return (s.now.isLeasedTo(worker) || !has(Rule.HANDOFF_CHECKS_CLAIM))
        && !transitions.refusesHandoff(s.now)
        && (!s.now.cancelRequested || !has(Rule.HANDOFF_CHECKS_CANCELLATION));
  }

  private boolean isInTime() {
    return (!s.now.leaseExpired && !s.now.deadlinePassed) || !has(Rule.HANDOFF_CHECKS_TIME);
  }

  private void decideHandoff(int workerId) {
    if (!isInTime()) {
      step(workerId, "is refused after the callback", exitWith(Exit.RETRY));
      return;
    }
    commit(
        workerId,
        Transaction.HANDOFF,
        "commits its handoff",
        (next, self) -> {
          next.expect(next.now.allowsEffect(self), Invariant.HANDOFF_IS_CURRENT);
          next.expect(
              setup.contract().repeats() ? next.reportedSuccesses == 0 : !next.hasEvidence,
              Invariant.NO_HANDOFF_AFTER_EVIDENCE);
          next.now.ledger |= 1 << self.generation;
        },
        advanceTo(Step.PREPARED),
        advanceTo(Step.COMMIT_UNKNOWN));
  }

  private void verifyCommit(int workerId) {
    Actor worker = s.actors[workerId];
    step(workerId, "cannot tell whether its handoff committed", exitWith(Exit.UNKNOWN));
    // Another transaction may have reused the id of a lost one.
    if (s.now.isInLedger(worker) || (worker.isForgotten && !has(Rule.COMMIT_IS_VERIFIED))) {
      step(workerId, "learns that its handoff committed", advanceTo(Step.PREPARED));
    }
  }

  private void send(int workerId) {
    step(
        workerId,
        "sends, and the effect happens",
        (next, self) -> applyEffect(next, self, Exit.SUCCEEDED));
    fault(
        workerId,
        "sends, and the effect happens",
        ", but the response is pending",
        (next, self) -> applyEffect(next, self, Exit.PENDING));
    if (!has(Rule.EXIT_IS_CHECKED)) {
      step(
          workerId,
          "sends, and returns that nothing was sent",
          (next, self) -> applyEffect(next, self, Exit.RETRY));
    }
    step(workerId, "sends, and the provider refuses", exitWith(Exit.NO_EFFECT));
    fault(
        workerId,
        "sends, and the effect happens",
        ", but the response is lost",
        (next, self) -> applyEffect(next, self, Exit.UNKNOWN));
    fault(workerId, "sends, but nothing arrives", "", exitWith(Exit.UNKNOWN));
  }

  private void applyEffect(State next, Actor self, Exit exit) {
    if (!self.isLost) {
      Permit permit = next.now.permits[self.generation];
      next.expect(permit != Permit.ABSENT, Invariant.PERMIT_BEFORE_EFFECT);
      next.expect(permit != Permit.NO_EFFECT || next.hasMistake, Invariant.NO_EFFECT_IS_ACCURATE);
      next.expect(
          next.now.isInLedger(self) || self.lostRecord || !setup.has(Feature.FENCE),
          Invariant.EFFECT_HAS_COMMITTED_HANDOFF);
    }
    boolean isDeduplicated = setup.contract().repeats() && !next.now.windowPassed;
    next.expect(next.effects == 0 || isDeduplicated || next.hasMistake, Invariant.NO_SECOND_EFFECT);
    next.effects = Math.min(2, next.effects + 1);
    exitWith(exit).on(next, self);
  }

  private static Change advanceTo(Step to) {
    return (next, self) -> {
      next.hasStarted = true;
      self.step = to;
    };
  }

  private static Change exitWith(Exit exit) {
    return (next, self) -> {
      next.hasStarted = true;
      self.exit = exit;
      self.step = Step.RETURNED;
    };
  }

  private void report(int workerId) {
    Actor worker = s.actors[workerId];
    Exit exit = worker.exit;
    if (worker.hasReported && !holdsClaim(worker)) {
      step(
          workerId,
          "repeats its outcome, which changes nothing",
          (next, self) -> self.resetToIdle());
    } else if (!isActiveEpoch(workerId) && !exit.isEvidence()) {
      step(
          workerId,
          "cannot record its outcome after the rotation",
          (next, self) -> self.resetToIdle());
    } else if ((isActiveEpoch(workerId) && holdsClaim(worker)) || worker.unlockedRead != null) {
      transact(
          workerId,
          Transaction.RECORD_OUTCOME,
          exit.text,
          true,
          (next, self) -> end(next, self, exit),
          (next, self) -> {
            next.ackedOutcome |= next.now.isFinished();
            self.resetToIdle();
          },
          (next, self) -> self.unlockedRead = null);
    } else if (!exit.isEvidence() || tryLock(workerId, Transaction.RECORD_OUTCOME)) {
      step(workerId, exit.text + " after its claim has ended", this::reportLate);
    }
  }

  private void reportLate(State next, Actor self) {
    boolean isDiscarded =
        (self.exit == Exit.SUCCEEDED && !has(Rule.LATE_SUCCESS_COUNTS))
            || (self.epoch != next.now.epoch && !has(Rule.OLD_EPOCH_REPORTS_EVIDENCE));
    if (!isDiscarded) {
      transitions.reportLate(next.now, self.generation, self.exit);
      next.flush();
    }
    countEvidence(next, self, self.exit);
    self.resetToIdle();
  }

  private void countEvidence(State next, Actor self, Exit exit) {
    if (exit.isEvidence()) {
      self.hasReported = true;
      next.hasEvidence = true;
      next.reportedSuccesses =
          Math.min(2, next.reportedSuccesses + (exit == Exit.SUCCEEDED ? 1 : 0));
      next.expect(
          next.reportedSuccesses < 2 || setup.contract().repeats() || next.now.conflict,
          Invariant.CONTRADICTION_IS_REPORTED);
    }
  }

  private void releaseClaim(int workerId) {
    Change after =
        (next, self) -> {
          if (has(Rule.RELEASE_IS_FINAL)) {
            self.resetToIdle();
          }
        };
    boolean isAllowed = isActiveEpoch(workerId) && holdsClaim(s.actors[workerId]);
    transact(
        workerId,
        Transaction.RELEASE_CLAIM,
        Exit.CLAIM_RELEASED.text,
        isAllowed,
        (next, self) -> end(next, self, Exit.CLAIM_RELEASED),
        after,
        after);
    transact(
        workerId,
        Transaction.RELEASE_CLAIM,
        Exit.UNAVAILABLE.text,
        isAllowed && setup.has(Feature.COMMANDS),
        (next, self) -> {
          next.now.decodeFailures = Transitions.MAX_DECODE_FAILURES - 1;
          end(next, self, Exit.UNAVAILABLE);
        },
        after,
        after);
  }

  private void end(State next, Actor self, Exit exit) {
    next.expect(next.now.isLeasedTo(self) && !self.isLost, Invariant.STALE_CLAIM_CHANGES_NOTHING);
    transitions.end(next.now, exit);
    countEvidence(next, self, exit);
  }

  /** Whether the worker finds its claim in the dispatch row. */
  private boolean holdsClaim(Actor worker) {
    return s.now.isLeasedTo(worker)
        || (s.now.dispatch == Dispatch.LEASED && !has(Rule.OUTCOME_MATCHES_CLAIM));
  }

  private boolean isActiveEpoch(int workerId) {
    return s.actors[workerId].epoch == s.now.epoch;
  }
}
