package dev.handofffence.internal.model;

import dev.handofffence.internal.model.Actor.Proof;
import dev.handofffence.internal.model.Actor.Step;
import dev.handofffence.internal.model.Setup.Part;
import dev.handofffence.internal.model.Tables.Dispatch;
import dev.handofffence.internal.model.Tables.Work;
import java.util.Set;

/** What an application, a reconciler and an operator do (sections 4 and 7 of the protocol). */
final class Operators extends Steps {

  Operators(Setup setup, Set<Rule> rules, Locking locking, Sink sink) {
    super(setup, rules, locking, sink);
  }

  @Override
  void tell() {
    switch (s.actors[State.APPLICATION].step) {
      case DECIDES -> decide(State.APPLICATION);
      case READS -> readDispatch();
      default -> {
        accept();
        readWork();
        queryProvider(State.APPLICATION);
        cancel();
      }
    }
    if (s.actors[State.OPERATOR].step == Step.DECIDES) {
      decide(State.OPERATOR);
    } else {
      queryProvider(State.OPERATOR);
      operate();
    }
  }

  private void accept() {
    transact(
        State.APPLICATION,
        Transaction.ENQUEUE,
        "enqueues the job",
        s.now.work == Work.ABSENT && !s.now.scopeDisabled,
        (n, self) -> transitions.accept(n.now),
        (n, self) -> n.ackedEnqueue = true,
        (n, self) -> self.becomesIdle());
  }

  private void cancel() {
    boolean lockRule = has(Rule.CANCEL_CHECKS_LOCKED_ROW);
    transact(
        State.APPLICATION,
        Transaction.CANCEL,
        "cancels the job",
        (setup.has(Part.COMMANDS) || s.now.scopeDisabled)
            && transitions.mayCancel(s.now)
            && (!s.now.cancelRequested || (s.now.scopeDisabled && !s.now.ambiguous))
            && (lockRule || s.now.dispatch == Dispatch.READY),
        (n, self) -> {
          if (!lockRule) {
            n.now.dispatch = Dispatch.READY; // the value that the application read
          }
          transitions.cancel(n.now);
        },
        (n, self) -> n.ackedCancel = true,
        (n, self) -> self.becomesIdle());
  }

  private void readWork() {
    if (!has(Rule.STATE_IN_ONE_STATEMENT) && s.now.dispatch != Dispatch.ABSENT) {
      move(
          State.APPLICATION,
          "reads that the job has not failed",
          (n, self) -> self.step = Step.READS);
    }
  }

  private void readDispatch() {
    boolean saysSucceeded = s.now.dispatch == Dispatch.ABSENT;
    move(
        State.APPLICATION,
        saysSucceeded
            ? "reads that it has no dispatch row: it succeeded"
            : "reads its dispatch row",
        (n, self) -> {
          n.expect(!saysSucceeded || n.now.hasSucceeded(), Invariant.STATE_IS_TRUE);
          self.becomesIdle();
        });
  }

  private void operate() {
    transact(
        State.OPERATOR,
        Transaction.DISABLE_SCOPE,
        "disables the scope",
        setup.has(Part.DISABLING) && !s.now.scopeDisabled,
        (n, self) -> transitions.disableScope(n.now),
        (n, self) -> n.ackedDisable = true,
        (n, self) -> self.becomesIdle());
    transact(
        State.OPERATOR,
        Transaction.ROTATE_EPOCH,
        "rotates the epoch",
        setup.has(Part.ROTATION) && s.now.epoch == 0,
        (n, self) -> n.now.epoch = 1,
        (n, self) -> n.ackedRotation = true,
        (n, self) -> self.becomesIdle());
    transact(
        State.OPERATOR,
        Transaction.DECIDE,
        "releases the job",
        transitions.mayRelease(s.now),
        (n, self) -> transitions.release(n.now, n.isRestored));
    transact(
        State.OPERATOR,
        Transaction.CONFIRM_NO_DATA_LOSS,
        "confirms that no data was lost",
        (s.hadLosslessFailover || setup.has(Part.MISTAKES))
            && transitions.isClearedByNoDataLoss(s.now),
        (n, self) -> {
          n.hasMistake |= !n.hadLosslessFailover;
          transitions.confirmNoDataLoss(n.now);
        });
    if (setup.has(Part.COMMANDS) && mayRetry()) {
      observation(State.OPERATOR, Proof.NONE);
    }
  }

  private boolean mayRetry() {
    return transitions.mayRetry(s.now) && s.now.hasClaimsLeft();
  }

  /** Queries the provider outside a transaction, so the evidence can be stale when it is used. */
  private void queryProvider(int i) {
    if (!transitions.mayProve(s.now)) {
      return;
    }
    if (s.effects > 0) {
      observation(i, Proof.APPLIED);
    }
    boolean isTrue = s.effects == 0 && (!canStillSend() || !has(Rule.NOT_APPLIED_IS_FINAL));
    if (isTrue || (setup.has(Part.MISTAKES) && !s.hasEvidence)) {
      observation(i, Proof.NOT_APPLIED);
    }
  }

  private void observation(int i, Proof evidence) {
    if (s.actors[i].trusts == null) {
      move(
          i,
          evidence.observation,
          (n, self) -> {
            self.epoch = n.now.epoch;
            self.revision = n.now.revision;
            self.evidence = evidence;
            self.step = Step.DECIDES;
          });
    }
  }

  private boolean canStillSend() {
    for (int i = 0; i < State.WORKERS; i++) {
      Step step = s.actors[i].step;
      if (step == Step.PREPARED
          || step == Step.COMMIT_UNKNOWN
          || (step == Step.CLAIMED && !setup.has(Part.FENCE))) {
        return true;
      }
    }
    return false;
  }

  private void decide(int i) {
    Actor a = s.actors[i];
    Proof evidence = a.evidence;
    boolean isCurrent = a.epoch == s.now.epoch && a.revision == s.now.revision;
    boolean isAllowed =
        (isCurrent || !has(Rule.DECISION_NAMES_REVISION))
            && (evidence == Proof.NONE ? mayRetry() : transitions.mayProve(s.now));
    if (!isAllowed && a.trusts == null) {
      move(i, "is refused, since the job has changed", (n, self) -> self.becomesIdle());
      return;
    }
    transact(
        i,
        Transaction.DECIDE,
        evidence.decision,
        isAllowed,
        (n, self) -> {
          switch (evidence) {
            case APPLIED -> transitions.proveApplied(n.now);
            case NOT_APPLIED -> {
              n.hasMistake |= setup.has(Part.MISTAKES) && (s.effects > 0 || canStillSend());
              transitions.proveNotApplied(n.now);
            }
            case NONE -> {
              n.wasRunAgain |= n.now.hasEnded();
              n.wasStartedEarly |=
                  n.now.beforeStartTime
                      && n.now.dispatch == Dispatch.READY
                      && !n.now.isOfOlderEpoch();
              transitions.retry(n.now);
              n.ackedOutcome = false;
              n.ackedCancel = false;
            }
          }
        },
        (n, self) -> {
          n.ackedOutcome |= n.now.hasEnded();
          self.becomesIdle();
        },
        (n, self) -> self.becomesIdle());
  }
}
