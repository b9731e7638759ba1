package dev.handofffence.internal.model;

import dev.handofffence.internal.model.Actor.Finding;
import dev.handofffence.internal.model.Actor.Step;
import dev.handofffence.internal.model.Setup.Feature;
import dev.handofffence.internal.model.Tables.Dispatch;
import dev.handofffence.internal.model.Tables.Work;
import java.util.Set;

/**
 * The steps of the application, the reconciler and the operator (sections 4 and 7 of the protocol).
 */
final class Operators extends Steps {

  Operators(Setup setup, Set<Rule> rules, Locking locking, Sink sink) {
    super(setup, rules, locking, sink);
  }

  @Override
  void generate() {
    switch (s.actors[State.APPLICATION].step) {
      case ISSUING_COMMAND -> decide(State.APPLICATION);
      case READING -> readDispatch();
      default -> {
        enqueue();
        readWork();
        queryProvider(State.APPLICATION);
        cancel();
      }
    }
    if (s.actors[State.OPERATOR].step == Step.ISSUING_COMMAND) {
      decide(State.OPERATOR);
    } else {
      queryProvider(State.OPERATOR);
      operate();
    }
  }

  private void enqueue() {
    transact(
        State.APPLICATION,
        Transaction.ENQUEUE,
        "enqueues the job",
        s.now.work == Work.ABSENT && !s.now.scopeDisabled,
        (n, self) -> transitions.enqueue(n.now),
        (n, self) -> n.ackedEnqueue = true,
        (n, self) -> self.resetToIdle());
  }

  private void cancel() {
    boolean lockRule = has(Rule.CANCEL_CHECKS_LOCKED_ROW);
    transact(
        State.APPLICATION,
        Transaction.CANCEL,
        "cancels the job",
        (setup.has(Feature.COMMANDS) || s.now.scopeDisabled)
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
        (n, self) -> self.resetToIdle());
  }

  private void readWork() {
    if (!has(Rule.STATE_IN_ONE_STATEMENT) && s.now.dispatch != Dispatch.ABSENT) {
      step(
          State.APPLICATION,
          "reads that the job has not failed",
          (n, self) -> self.step = Step.READING);
    }
  }

  private void readDispatch() {
    boolean readsAsSucceeded = s.now.dispatch == Dispatch.ABSENT;
    step(
        State.APPLICATION,
        readsAsSucceeded
            ? "reads that it has no dispatch row: it succeeded"
            : "reads its dispatch row",
        (n, self) -> {
          n.expect(!readsAsSucceeded || n.now.hasSucceeded(), Invariant.STATE_IS_ACCURATE);
          self.resetToIdle();
        });
  }

  private void operate() {
    transact(
        State.OPERATOR,
        Transaction.DISABLE_SCOPE,
        "disables the scope",
        setup.has(Feature.DISABLING) && !s.now.scopeDisabled,
        (n, self) -> transitions.disableScope(n.now),
        (n, self) -> n.ackedDisable = true,
        (n, self) -> self.resetToIdle());
    transact(
        State.OPERATOR,
        Transaction.ROTATE_EPOCH,
        "rotates the epoch",
        setup.has(Feature.ROTATION) && s.now.epoch == 0,
        (n, self) -> n.now.epoch = 1,
        (n, self) -> n.ackedRotation = true,
        (n, self) -> self.resetToIdle());
    transact(
        State.OPERATOR,
        Transaction.COMMAND,
        "releases the job",
        transitions.mayRelease(s.now),
        (n, self) -> transitions.release(n.now, n.isRestored));
    transact(
        State.OPERATOR,
        Transaction.CONFIRM_NO_DATA_LOSS,
        "confirms that no data was lost",
        (s.hadLosslessFailover || setup.has(Feature.MISTAKES))
            && transitions.isClearedByNoDataLoss(s.now),
        (n, self) -> {
          n.hasMistake |= !n.hadLosslessFailover;
          transitions.confirmNoDataLoss(n.now);
        });
    if (setup.has(Feature.COMMANDS) && mayRetry()) {
      observation(State.OPERATOR, Finding.NONE);
    }
  }

  private boolean mayRetry() {
    return transitions.mayRetry(s.now) && s.now.hasClaimsLeft();
  }

  /** Queries the provider outside a transaction, so the evidence can be stale when it is used. */
  private void queryProvider(int i) {
    if (!transitions.mayResolve(s.now)) {
      return;
    }
    if (s.effects > 0) {
      observation(i, Finding.APPLIED);
    }
    boolean isTrue = s.effects == 0 && (!canStillSend() || !has(Rule.NOT_APPLIED_IS_FINAL));
    if (isTrue || (setup.has(Feature.MISTAKES) && !s.hasEvidence)) {
      observation(i, Finding.NOT_APPLIED);
    }
  }

  private void observation(int i, Finding evidence) {
    if (s.actors[i].unlockedRead == null) {
      step(
          i,
          evidence.observation,
          (n, self) -> {
            self.epoch = n.now.epoch;
            self.revision = n.now.revision;
            self.evidence = evidence;
            self.step = Step.ISSUING_COMMAND;
          });
    }
  }

  private boolean canStillSend() {
    for (int i = 0; i < State.WORKERS; i++) {
      Step step = s.actors[i].step;
      if (step == Step.PREPARED
          || step == Step.COMMIT_UNKNOWN
          || (step == Step.CLAIMED && !setup.has(Feature.FENCE))) {
        return true;
      }
    }
    return false;
  }

  private void decide(int i) {
    Actor a = s.actors[i];
    Finding evidence = a.evidence;
    boolean isCurrent = a.epoch == s.now.epoch && a.revision == s.now.revision;
    boolean isAllowed =
        (isCurrent || !has(Rule.COMMAND_CHECKS_REVISION))
            && (evidence == Finding.NONE ? mayRetry() : transitions.mayResolve(s.now));
    if (!isAllowed && a.unlockedRead == null) {
      step(i, "is refused, since the job has changed", (n, self) -> self.resetToIdle());
      return;
    }
    transact(
        i,
        Transaction.COMMAND,
        evidence.decision,
        isAllowed,
        (n, self) -> {
          switch (evidence) {
            case APPLIED -> transitions.resolveApplied(n.now);
            case NOT_APPLIED -> {
              n.hasMistake |= setup.has(Feature.MISTAKES) && (s.effects > 0 || canStillSend());
              transitions.resolveNotApplied(n.now);
            }
            case NONE -> {
              n.wasRetried |= n.now.isFinished();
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
          n.ackedOutcome |= n.now.isFinished();
          self.resetToIdle();
        },
        (n, self) -> self.resetToIdle());
  }
}
