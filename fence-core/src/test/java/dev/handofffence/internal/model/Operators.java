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
      case ISSUING_COMMAND -> issueCommand(State.APPLICATION);
      case READING -> readDispatch();
      default -> {
        enqueue();
        readWork();
        queryProvider(State.APPLICATION);
        cancel();
      }
    }
    if (s.actors[State.OPERATOR].step == Step.ISSUING_COMMAND) {
      issueCommand(State.OPERATOR);
    } else {
      queryProvider(State.OPERATOR);
      addOperatorSteps();
    }
  }

  private void enqueue() {
    transact(
        State.APPLICATION,
        Transaction.ENQUEUE,
        "enqueues the job",
        s.now.work == Work.ABSENT && !s.now.scopeDisabled,
        (next, self) -> transitions.enqueue(next.now),
        (next, self) -> next.ackedEnqueue = true,
        (next, self) -> self.resetToIdle());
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
        (next, self) -> {
          if (!lockRule) {
            next.now.dispatch = Dispatch.READY; // the value that the application read
          }
          transitions.cancel(next.now);
        },
        (next, self) -> next.ackedCancel = true,
        (next, self) -> self.resetToIdle());
  }

  private void readWork() {
    if (!has(Rule.STATE_IN_ONE_STATEMENT) && s.now.dispatch != Dispatch.ABSENT) {
      step(
          State.APPLICATION,
          "reads that the job has not failed",
          (next, self) -> self.step = Step.READING);
    }
  }

  private void readDispatch() {
    boolean readsAsSucceeded = s.now.dispatch == Dispatch.ABSENT;
    step(
        State.APPLICATION,
        readsAsSucceeded
            ? "reads that it has no dispatch row: it succeeded"
            : "reads its dispatch row",
        (next, self) -> {
          next.expect(!readsAsSucceeded || next.now.hasSucceeded(), Invariant.STATE_IS_ACCURATE);
          self.resetToIdle();
        });
  }

  private void addOperatorSteps() {
    transact(
        State.OPERATOR,
        Transaction.DISABLE_SCOPE,
        "disables the scope",
        setup.has(Feature.DISABLING) && !s.now.scopeDisabled,
        (next, self) -> transitions.disableScope(next.now),
        (next, self) -> next.ackedDisable = true,
        (next, self) -> self.resetToIdle());
    transact(
        State.OPERATOR,
        Transaction.ROTATE_EPOCH,
        "rotates the epoch",
        setup.has(Feature.ROTATION) && s.now.epoch == 0,
        (next, self) -> next.now.epoch = 1,
        (next, self) -> next.ackedRotation = true,
        (next, self) -> self.resetToIdle());
    transact(
        State.OPERATOR,
        Transaction.COMMAND,
        "releases the job",
        transitions.mayRelease(s.now),
        (next, self) -> transitions.release(next.now, next.isRestored));
    transact(
        State.OPERATOR,
        Transaction.CONFIRM_NO_DATA_LOSS,
        "confirms that no data was lost",
        (s.hadLosslessFailover || setup.has(Feature.MISTAKES))
            && transitions.isClearedByNoDataLoss(s.now),
        (next, self) -> {
          next.hasMistake |= !next.hadLosslessFailover;
          transitions.confirmNoDataLoss(next.now);
        });
    if (setup.has(Feature.COMMANDS) && mayRetry()) {
      observe(State.OPERATOR, Finding.NONE);
    }
  }

  private boolean mayRetry() {
    return transitions.mayRetry(s.now) && s.now.hasClaimsLeft();
  }

  /** Queries the provider outside a transaction, so the evidence can be stale when it is used. */
  private void queryProvider(int actorId) {
    if (!transitions.mayResolve(s.now)) {
      return;
    }
    if (s.effects > 0) {
      observe(actorId, Finding.APPLIED);
    }
    boolean effectIsRuledOut =
        s.effects == 0 && (!canStillSend() || !has(Rule.NOT_APPLIED_IS_FINAL));
    if (effectIsRuledOut || (setup.has(Feature.MISTAKES) && !s.hasEvidence)) {
      observe(actorId, Finding.NOT_APPLIED);
    }
  }

  private void observe(int actorId, Finding evidence) {
    if (s.actors[actorId].unlockedRead == null) {
      step(
          actorId,
          evidence.observation,
          (next, self) -> {
            self.epoch = next.now.epoch;
            self.revision = next.now.revision;
            self.evidence = evidence;
            self.step = Step.ISSUING_COMMAND;
          });
    }
  }

  private boolean canStillSend() {
    for (int actorId = 0; actorId < State.WORKERS; actorId++) {
      Step step = s.actors[actorId].step;
      if (step == Step.PREPARED
          || step == Step.COMMIT_UNKNOWN
          || (step == Step.CLAIMED && !setup.has(Feature.FENCE))) {
        return true;
      }
    }
    return false;
  }

  private void issueCommand(int actorId) {
    Actor actor = s.actors[actorId];
    Finding evidence = actor.evidence;
    boolean isCurrent = actor.epoch == s.now.epoch && actor.revision == s.now.revision;
    boolean isAllowed =
        (isCurrent || !has(Rule.COMMAND_CHECKS_REVISION))
            && (evidence == Finding.NONE ? mayRetry() : transitions.mayResolve(s.now));
    if (!isAllowed && actor.unlockedRead == null) {
      step(actorId, "is refused, since the job has changed", (next, self) -> self.resetToIdle());
      return;
    }
    transact(
        actorId,
        Transaction.COMMAND,
        evidence.decision,
        isAllowed,
        (next, self) -> {
          switch (evidence) {
            case APPLIED -> transitions.resolveApplied(next.now);
            case NOT_APPLIED -> {
              next.hasMistake |= setup.has(Feature.MISTAKES) && (s.effects > 0 || canStillSend());
              transitions.resolveNotApplied(next.now);
            }
            case NONE -> {
              next.wasRetried |= next.now.isFinished();
              next.wasStartedEarly |=
                  next.now.beforeStartTime
                      && next.now.dispatch == Dispatch.READY
                      && !next.now.isOfOlderEpoch();
              transitions.retry(next.now);
              next.ackedOutcome = false;
              next.ackedCancel = false;
            }
          }
        },
        (next, self) -> {
          next.ackedOutcome |= next.now.isFinished();
          self.resetToIdle();
        },
        (next, self) -> self.resetToIdle());
  }
}
