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
    for (int i = 0; i < State.WORKERS; i++) {
      switch (s.actors[i].step) {
        case CLAIMED -> {
          start(i);
          releaseClaim(i);
        }
        case IN_HANDOFF -> decideHandoff(i);
        case COMMIT_UNKNOWN -> verifyCommit(i);
        case PREPARED -> send(i);
        case RETURNED -> report(i);
        default -> {
          claim(i);
          settleOverdue(i);
        }
      }
    }
  }

  private void claim(int i) {
    // Without this rule, the worker may have read the epoch before the rotation.
    boolean isActiveEpoch = isActiveEpoch(i) || !has(Rule.EPOCH_IS_READ_UNDER_ITS_LOCK);
    transact(
        i,
        Transaction.CLAIM,
        "claims the job",
        isActiveEpoch && transitions.mayClaim(s.now, s.actors[i].epoch) && s.now.hasClaimsLeft(),
        (n, self) -> {
          n.expect(self.epoch == n.now.epoch, Invariant.OLD_EPOCH_WRITES_NOTHING);
          n.expect(!n.ackedCancel, Invariant.CANCELED_IS_NOT_CLAIMED);
          n.expect(!n.now.deadlinePassed, Invariant.CLAIMED_ONLY_WHEN_DUE);
          n.expect(!n.now.beforeStartTime || n.wasStartedEarly, Invariant.CLAIMED_ONLY_WHEN_DUE);
          transitions.claim(n.now);
          if (!setup.has(Feature.FENCE)
              && setup.contract().safety() != Contract.Safety.IDEMPOTENT) {
            n.now.ledger |= 1 << n.now.generation; // the handoff is not a separate step
          }
        },
        (n, self) -> {
          int given = 1 << n.now.generation;
          n.expect((n.ackedGenerations & given) == 0, Invariant.GENERATION_IS_USED_ONCE);
          n.ackedGenerations |= given;
          claims(self, n.now.generation);
        },
        (n, self) -> {
          if (!has(Rule.PERMIT_IS_CONFIRMED)) {
            claims(self, n.now.generation + (n.now.dispatch == Dispatch.LEASED ? 0 : 1));
          }
        });
  }

  private static void claims(Actor worker, int generation) {
    worker.generation = generation;
    worker.step = Step.CLAIMED;
  }

  private void settleOverdue(int i) {
    if (!has(Rule.RECORD_IS_READ_AFTER_LOCK)
        && s.now.dispatch == Dispatch.LEASED
        && !s.now.hasHandoff()) {
      step(i, "finds no handoff record", (n, self) -> self.sawNoRecord = true);
    }
    transact(
        i,
        Transaction.RECOVER_OVERDUE,
        "recovers the overdue job",
        isActiveEpoch(i) && transitions.isOverdue(s.now) && has(Rule.OVERDUE_IS_SETTLED),
        (n, self) -> {
          n.expect(self.epoch == n.now.epoch, Invariant.OLD_EPOCH_WRITES_NOTHING);
          boolean mayHaveSent =
              n.now.ambiguous
                  || n.now.hasHandoff()
                  || setup.contract().safety() == Contract.Safety.IDEMPOTENT;
          int records = n.now.ledger;
          n.now.ledger = self.sawNoRecord ? 0 : records;
          transitions.settleOverdue(n.now);
          n.now.ledger = records;
          n.expect(mayHaveSent || !n.now.ambiguous, Invariant.AMBIGUITY_HAS_A_CAUSE);
        });
  }

  private void start(int i) {
    if (!setup.has(Feature.FENCE)) {
      send(i);
    } else if (tryLock(i, Transaction.HANDOFF)) {
      if (isActiveEpoch(i) && mayHandOff(s.actors[i]) && isInTime()) {
        step(i, "starts, and its handoff locks the rows", runs(Step.IN_HANDOFF));
      } else {
        step(i, "starts, and the fence refuses", ends(Exit.RETRY));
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

  private void decideHandoff(int i) {
    if (!isInTime()) {
      step(i, "is refused after the callback", ends(Exit.RETRY));
      return;
    }
    commit(
        i,
        Transaction.HANDOFF,
        "commits its handoff",
        (n, self) -> {
          n.expect(n.now.allowsEffect(self), Invariant.HANDOFF_IS_CURRENT);
          n.expect(
              setup.contract().repeats() ? n.reportedSuccesses == 0 : !n.hasEvidence,
              Invariant.NO_HANDOFF_AFTER_EVIDENCE);
          n.now.ledger |= 1 << self.generation;
        },
        runs(Step.PREPARED),
        runs(Step.COMMIT_UNKNOWN));
  }

  private void verifyCommit(int i) {
    Actor a = s.actors[i];
    step(i, "cannot tell whether its handoff committed", ends(Exit.UNKNOWN));
    // Another transaction may have reused the id of a lost one.
    if (s.now.isInLedger(a) || (a.isForgotten && !has(Rule.COMMIT_IS_VERIFIED))) {
      step(i, "learns that its handoff committed", runs(Step.PREPARED));
    }
  }

  private void send(int i) {
    step(i, "sends, and the effect happens", (n, self) -> effect(n, self, Exit.SUCCEEDED));
    fault(
        i,
        "sends, and the effect happens",
        ", but the response is pending",
        (n, self) -> effect(n, self, Exit.PENDING));
    if (!has(Rule.EXIT_IS_CHECKED)) {
      step(i, "sends, and returns that nothing was sent", (n, self) -> effect(n, self, Exit.RETRY));
    }
    step(i, "sends, and the provider refuses", ends(Exit.NO_EFFECT));
    fault(
        i,
        "sends, and the effect happens",
        ", but the response is lost",
        (n, self) -> effect(n, self, Exit.UNKNOWN));
    fault(i, "sends, but nothing arrives", "", ends(Exit.UNKNOWN));
  }

  private void effect(State n, Actor self, Exit exit) {
    if (!self.isLost) {
      Permit permit = n.now.permits[self.generation];
      n.expect(permit != Permit.ABSENT, Invariant.PERMIT_BEFORE_EFFECT);
      n.expect(permit != Permit.NO_EFFECT || n.hasMistake, Invariant.NO_EFFECT_IS_ACCURATE);
      n.expect(
          n.now.isInLedger(self) || self.lostRecord || !setup.has(Feature.FENCE),
          Invariant.EFFECT_HAS_COMMITTED_HANDOFF);
    }
    boolean isDeduplicated = setup.contract().repeats() && !n.now.windowPassed;
    n.expect(n.effects == 0 || isDeduplicated || n.hasMistake, Invariant.NO_SECOND_EFFECT);
    n.effects = Math.min(2, n.effects + 1);
    ends(exit).on(n, self);
  }

  private static Change runs(Step to) {
    return (n, self) -> {
      n.hasStarted = true;
      self.step = to;
    };
  }

  private static Change ends(Exit exit) {
    return (n, self) -> {
      n.hasStarted = true;
      self.exit = exit;
      self.step = Step.RETURNED;
    };
  }

  private void report(int i) {
    Actor a = s.actors[i];
    Exit exit = a.exit;
    if (a.hasReported && !holdsClaim(a)) {
      step(i, "repeats its outcome, which changes nothing", (n, self) -> self.resetToIdle());
    } else if (!isActiveEpoch(i) && !exit.isEvidence()) {
      step(i, "cannot record its outcome after the rotation", (n, self) -> self.resetToIdle());
    } else if ((isActiveEpoch(i) && holdsClaim(a)) || a.unlockedRead != null) {
      transact(
          i,
          Transaction.RECORD_OUTCOME,
          exit.text,
          true,
          (n, self) -> end(n, self, exit),
          (n, self) -> {
            n.ackedOutcome |= n.now.isFinished();
            self.resetToIdle();
          },
          (n, self) -> self.unlockedRead = null);
    } else if (!exit.isEvidence() || tryLock(i, Transaction.RECORD_OUTCOME)) {
      step(i, exit.text + " after its claim has ended", this::reportLate);
    }
  }

  private void reportLate(State n, Actor self) {
    boolean isDiscarded =
        (self.exit == Exit.SUCCEEDED && !has(Rule.LATE_SUCCESS_COUNTS))
            || (self.epoch != n.now.epoch && !has(Rule.OLD_EPOCH_REPORTS_EVIDENCE));
    if (!isDiscarded) {
      transitions.reportLate(n.now, self.generation, self.exit);
      n.flush();
    }
    countEvidence(n, self, self.exit);
    self.resetToIdle();
  }

  private void countEvidence(State n, Actor self, Exit exit) {
    if (exit.isEvidence()) {
      self.hasReported = true;
      n.hasEvidence = true;
      n.reportedSuccesses = Math.min(2, n.reportedSuccesses + (exit == Exit.SUCCEEDED ? 1 : 0));
      n.expect(
          n.reportedSuccesses < 2 || setup.contract().repeats() || n.now.conflict,
          Invariant.CONTRADICTION_IS_REPORTED);
    }
  }

  private void releaseClaim(int i) {
    Change after =
        (n, self) -> {
          if (has(Rule.RELEASE_IS_FINAL)) {
            self.resetToIdle();
          }
        };
    boolean isAllowed = isActiveEpoch(i) && holdsClaim(s.actors[i]);
    transact(
        i,
        Transaction.RELEASE_CLAIM,
        Exit.CLAIM_RELEASED.text,
        isAllowed,
        (n, self) -> end(n, self, Exit.CLAIM_RELEASED),
        after,
        after);
    transact(
        i,
        Transaction.RELEASE_CLAIM,
        Exit.UNAVAILABLE.text,
        isAllowed && setup.has(Feature.COMMANDS),
        (n, self) -> {
          n.now.decodeFailures = Transitions.MAX_DECODE_FAILURES - 1;
          end(n, self, Exit.UNAVAILABLE);
        },
        after,
        after);
  }

  private void end(State n, Actor self, Exit exit) {
    n.expect(n.now.isLeasedTo(self) && !self.isLost, Invariant.STALE_CLAIM_CHANGES_NOTHING);
    transitions.end(n.now, exit);
    countEvidence(n, self, exit);
  }

  /** Whether the worker finds its claim in the dispatch row. */
  private boolean holdsClaim(Actor worker) {
    return s.now.isLeasedTo(worker)
        || (s.now.dispatch == Dispatch.LEASED && !has(Rule.OUTCOME_MATCHES_CLAIM));
  }

  private boolean isActiveEpoch(int i) {
    return s.actors[i].epoch == s.now.epoch;
  }
}
