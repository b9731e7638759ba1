package dev.handofffence.internal.model;

import dev.handofffence.internal.model.Actor.Step;
import dev.handofffence.internal.model.Setup.Feature;
import dev.handofffence.internal.model.Tables.Dispatch;
import dev.handofffence.internal.model.Tables.Permit;
import java.util.Set;

/**
 * Generates the steps that workers and their executors can perform in the protocol model (protocol
 * sections 4 to 6).
 */
final class WorkerSteps extends Steps {

  WorkerSteps(Setup setup, Set<Rule> rules, Locking locking, Listener listener) {
    super(setup, rules, locking, listener);
  }

  @Override
  void generate() {
    for (int workerId = 0; workerId < State.WORKERS; workerId++) {
      switch (current.actors[workerId].step) {
        case CLAIMED -> {
          start(workerId);
          requeueClaim(workerId);
        }
        case IN_HANDOFF -> decideHandoff(workerId);
        case COMMIT_UNKNOWN -> verifyCommit(workerId);
        case PREPARED -> send(workerId);
        case RETURNED -> report(workerId);
        default -> {
          claim(workerId);
          recoverOverdue(workerId);
        }
      }
    }
  }

  private void claim(int workerId) {
    // A worker that reads the epoch without holding the epoch lock can miss a rotation.
    boolean isActiveEpoch = isActiveEpoch(workerId) || !has(Rule.EPOCH_IS_READ_UNDER_ITS_LOCK);
    transact(
        workerId,
        Transaction.CLAIM,
        "claims the job",
        isActiveEpoch && transitions.mayClaim(current.tables) && current.tables.hasClaimsLeft(),
        (next, self) -> {
          next.expect(self.epoch == next.tables.epoch, Invariant.OLD_EPOCH_WRITES_NOTHING);
          next.expect(!next.ackedCancel, Invariant.CANCELED_IS_NOT_CLAIMED);
          next.expect(!next.tables.deadlinePassed, Invariant.CLAIMED_ONLY_WHEN_DUE);
          next.expect(
              !next.tables.beforeStartTime || next.wasStartedEarly,
              Invariant.CLAIMED_ONLY_WHEN_DUE);
          transitions.claim(next.tables);
          if (!setup.has(Feature.FENCE)
              && setup.contract().safety() != Contract.Safety.IDEMPOTENT) {
            // Without the FENCE feature, the model treats the handoff as part of the claim.
            next.tables.ledger |= 1 << next.tables.generation;
          }
        },
        (next, self) -> {
          int generationBit = 1 << next.tables.generation;
          next.expect(
              (next.ackedGenerations & generationBit) == 0, Invariant.GENERATION_IS_USED_ONCE);
          next.ackedGenerations |= generationBit;
          assignClaim(self, next.tables.generation);
        },
        (next, self) -> {
          if (!has(Rule.PERMIT_IS_CONFIRMED)) {
            assignClaim(
                self, next.tables.generation + (next.tables.dispatch == Dispatch.LEASED ? 0 : 1));
          }
        });
  }

  private static void assignClaim(Actor worker, int generation) {
    worker.generation = generation;
    worker.step = Step.CLAIMED;
  }

  /**
   * Recovery reads the job without a lock. It then locks the job, and writes only if the dispatch
   * row is unchanged and a missing handoff record is still missing. With both checks, that equals
   * one atomic step. Without either, the read is a step of its own.
   */
  private void recoverOverdue(int workerId) {
    if (recoveryCanMissHandoff()
        && current.tables.dispatch == Dispatch.LEASED
        && !current.tables.hasHandoff()) {
      step(workerId, "finds no handoff record", (next, self) -> self.sawNoHandoffRecord = true);
    }
    transact(
        workerId,
        Transaction.RECOVER_OVERDUE,
        "recovers the overdue job",
        isActiveEpoch(workerId)
            && transitions.isOverdue(current.tables)
            && has(Rule.EXPIRED_LEASE_IS_RECOVERED),
        (next, self) -> {
          next.expect(self.epoch == next.tables.epoch, Invariant.OLD_EPOCH_WRITES_NOTHING);
          boolean mayHaveSent =
              transitions.isAmbiguous(next.tables)
                  || next.tables.hasHandoff()
                  || setup.contract().safety() == Contract.Safety.IDEMPOTENT;
          int records = next.tables.ledger;
          next.tables.ledger = self.sawNoHandoffRecord ? 0 : records;
          transitions.recoverOverdue(next.tables);
          next.tables.ledger = records;
          next.expect(
              mayHaveSent || !transitions.isAmbiguous(next.tables),
              Invariant.AMBIGUITY_HAS_A_CAUSE);
        });
  }

  private void start(int workerId) {
    if (!setup.has(Feature.FENCE)) {
      send(workerId);
    } else if (tryLock(workerId, Transaction.HANDOFF)) {
      if (isActiveEpoch(workerId) && mayHandOff(current.actors[workerId]) && isInTime()) {
        step(
            workerId,
            "starts the attempt and acquires the locks for the handoff",
            advanceTo(Step.IN_HANDOFF));
      } else {
        step(
            workerId,
            "starts the attempt, but the fence refuses the handoff",
            exitWith(Exit.RETRY_BEFORE_EFFECT));
      }
    }
  }

  private boolean mayHandOff(Actor worker) {
    return (current.tables.isLeasedTo(worker) || !has(Rule.HANDOFF_CHECKS_CLAIM))
        && !transitions.refusesHandoff(current.tables)
        && (!current.tables.cancelRequested || !has(Rule.HANDOFF_CHECKS_CANCELLATION));
  }

  private boolean isInTime() {
    return (!current.tables.leaseExpired && !current.tables.deadlinePassed)
        || !has(Rule.HANDOFF_CHECKS_TIME);
  }

  private void decideHandoff(int workerId) {
    if (!isInTime()) {
      step(
          workerId,
          "runs the handoff callback, but the fence then refuses the handoff",
          exitWith(Exit.RETRY_BEFORE_EFFECT));
      return;
    }
    commit(
        workerId,
        Transaction.HANDOFF,
        "commits its handoff",
        (next, self) -> {
          next.expect(next.tables.allowsEffect(self), Invariant.HANDOFF_IS_CURRENT);
          next.expect(!next.hasEvidence, Invariant.NO_HANDOFF_AFTER_EVIDENCE);
          next.tables.ledger |= 1 << self.generation;
        },
        advanceTo(Step.PREPARED),
        advanceTo(Step.COMMIT_UNKNOWN));
  }

  private void verifyCommit(int workerId) {
    Actor worker = current.actors[workerId];
    step(workerId, "cannot tell whether its handoff committed", exitWith(Exit.AMBIGUOUS));
    step(workerId, "throws because the commit of its handoff failed", exitWith(Exit.THREW));
    // After a crash, another transaction can get the handoff's transaction ID and then commit.
    // A worker that checks only the status of that ID would conclude that its handoff committed.
    if (current.tables.isInLedger(worker)
        || (worker.transactionLost && !has(Rule.COMMIT_IS_VERIFIED))) {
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
        ", but the provider reports the outcome as pending",
        (next, self) -> applyEffect(next, self, Exit.PENDING));
    if (!has(Rule.EXIT_IS_CHECKED)) {
      step(
          workerId,
          "sends, but reports that nothing was sent",
          (next, self) -> applyEffect(next, self, Exit.RETRY_BEFORE_EFFECT));
    }
    step(
        workerId,
        "sends, and the provider declines",
        (next, self) -> {
          next.wasDeclined |= setup.has(Feature.REPORTS) && (!next.isRestored || self.claimLost);
          exitWith(Exit.FAILED_WITHOUT_EFFECT).apply(next, self);
        });
    fault(
        workerId,
        "sends, and the effect happens",
        ", but the response is lost",
        (next, self) -> applyEffect(next, self, Exit.AMBIGUOUS));
    fault(
        workerId,
        "sends, and the effect happens",
        ", but the executor throws",
        (next, self) -> applyEffect(next, self, Exit.THREW));
    fault(
        workerId,
        "sends, but the request does not reach the provider",
        "",
        exitWith(Exit.AMBIGUOUS));
  }

  /**
   * Records an effect at the provider, and checks the invariants that every effect must satisfy.
   */
  private void applyEffect(State next, Actor self, Exit exit) {
    if (!self.claimLost) {
      Permit permit = next.tables.permits[self.generation];
      next.expect(permit != Permit.ABSENT, Invariant.PERMIT_BEFORE_EFFECT);
      next.expect(
          (permit != Permit.NOT_SENT && permit != Permit.RULED_OUT) || next.hasMistake,
          Invariant.NO_EFFECT_IS_ACCURATE);
      next.expect(
          next.tables.isInLedger(self) || self.handoffRecordLost || !setup.has(Feature.FENCE),
          Invariant.EFFECT_HAS_COMMITTED_HANDOFF);
    }
    boolean isDeduplicated = setup.contract().isRepeatable() && !next.tables.windowPassed;
    next.expect(next.effects == 0 || isDeduplicated || next.hasMistake, Invariant.NO_SECOND_EFFECT);
    next.expect(
        next.effects < 2
            || setup.contract().isRepeatable()
            || setup.has(Feature.MISTAKES)
            || next.isRestored,
        Invariant.NO_THIRD_EFFECT);
    next.effects = Math.min(2, next.effects + 1);
    if (setup.has(Feature.REVERSALS) && next.tables.reversedGeneration == 0) {
      next.reversibleGeneration = self.generation;
    }
    exitWith(exit).apply(next, self);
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
    Actor worker = current.actors[workerId];
    Exit exit = worker.exit;
    if (worker.hasReported && !holdsClaim(worker)) {
      step(
          workerId,
          "reports its outcome again, which changes nothing",
          (next, self) -> self.resetToIdle());
    } else if (!isActiveEpoch(workerId) && !exit.permit.mayHaveEffect()) {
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
          (next, self) -> endClaim(next, self, exit),
          (next, self) -> {
            next.ackedOutcome |= next.tables.isFinished();
            self.resetToIdle();
          },
          (next, self) -> self.unlockedRead = null);
    } else if (tryLock(workerId, Transaction.RECORD_OUTCOME)) {
      step(workerId, exit.text + " after its claim has ended", this::reportLate);
    }
  }

  private void reportLate(State next, Actor self) {
    boolean isDiscarded =
        (self.exit == Exit.SUCCEEDED && !has(Rule.LATE_SUCCESS_COUNTS))
            || (self.epoch != next.tables.epoch && !has(Rule.OLD_EPOCH_REPORTS_EVIDENCE));
    if (!isDiscarded) {
      transitions.reportLate(next.tables, self.generation, self.exit);
      next.flush();
    }
    countEvidence(next, self, self.exit);
    self.resetToIdle();
  }

  private void countEvidence(State next, Actor self, Exit exit) {
    self.hasReported = true;
    if (exit.isAccepted() && !next.tables.isReversed(self.generation)) {
      next.hasEvidence = true;
      next.reportedSuccesses =
          Math.min(2, next.reportedSuccesses + (exit == Exit.SUCCEEDED ? 1 : 0));
      next.expect(
          next.reportedSuccesses < 2 || setup.contract().isRepeatable() || next.tables.conflict,
          Invariant.CONTRADICTION_IS_REPORTED);
    }
  }

  private void requeueClaim(int workerId) {
    Change after =
        (next, self) -> {
          if (has(Rule.REQUEUE_IS_FINAL)) {
            self.resetToIdle();
          }
        };
    boolean isAllowed = isActiveEpoch(workerId) && holdsClaim(current.actors[workerId]);
    transact(
        workerId,
        Transaction.REQUEUE_CLAIM,
        Exit.REQUEUED.text,
        isAllowed,
        (next, self) -> endClaim(next, self, Exit.REQUEUED),
        after,
        after);
    transact(
        workerId,
        Transaction.REQUEUE_CLAIM,
        Exit.UNAVAILABLE.text,
        isAllowed && setup.has(Feature.COMMANDS),
        (next, self) -> endClaim(next, self, Exit.UNAVAILABLE),
        after,
        after);
  }

  private void endClaim(State next, Actor self, Exit exit) {
    next.expect(
        next.tables.isLeasedTo(self) && !self.claimLost, Invariant.STALE_CLAIM_CHANGES_NOTHING);
    transitions.endClaim(next.tables, exit);
    countEvidence(next, self, exit);
  }

  /** Whether the worker finds its claim in the dispatch row. */
  private boolean holdsClaim(Actor worker) {
    return current.tables.isLeasedTo(worker)
        || (current.tables.dispatch == Dispatch.LEASED && !has(Rule.OUTCOME_MATCHES_CLAIM));
  }

  private boolean isActiveEpoch(int workerId) {
    return current.actors[workerId].epoch == current.tables.epoch;
  }
}
