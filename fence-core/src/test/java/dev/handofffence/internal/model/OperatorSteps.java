package dev.handofffence.internal.model;

import dev.handofffence.internal.model.Actor.Finding;
import dev.handofffence.internal.model.Actor.Step;
import dev.handofffence.internal.model.Setup.Feature;
import dev.handofffence.internal.model.Tables.Dispatch;
import dev.handofffence.internal.model.Tables.Work;
import java.util.Set;

/**
 * Generates the steps that the application and the operator can perform in the protocol model
 * (protocol sections 4 and 7). The application also acts as the reconciler.
 */
final class OperatorSteps extends Steps {

  OperatorSteps(Setup setup, Set<Rule> rules, Locking locking, Listener listener) {
    super(setup, rules, locking, listener);
  }

  @Override
  void generate() {
    switch (current.actors[State.APPLICATION].step) {
      case ISSUING_COMMAND -> issueCommand(State.APPLICATION);
      case READING -> readDispatch();
      default -> {
        enqueue();
        readWork();
        queryProvider(State.APPLICATION);
        cancel();
      }
    }
    if (current.actors[State.OPERATOR].step == Step.ISSUING_COMMAND) {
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
        current.tables.work == Work.ABSENT && !current.tables.scopeDisabled,
        (next, self) -> transitions.enqueue(next.tables),
        (next, self) -> next.ackedEnqueue = true,
        (next, self) -> self.resetToIdle());
  }

  private void cancel() {
    boolean lockRule = has(Rule.CANCEL_CHECKS_LOCKED_ROW);
    transact(
        State.APPLICATION,
        Transaction.CANCEL,
        "cancels the job",
        (setup.has(Feature.COMMANDS) || current.tables.scopeDisabled)
            && transitions.mayCancel(current.tables)
            && !current.tables.cancelRequested
            && !current.tables.hasSucceeded()
            && (lockRule || current.tables.dispatch == Dispatch.READY),
        (next, self) -> {
          if (!lockRule) {
            next.tables.dispatch = Dispatch.READY; // the value that the application read
          }
          transitions.cancel(next.tables);
        },
        (next, self) -> next.ackedCancel = true,
        (next, self) -> self.resetToIdle());
  }

  /**
   * Reads the job's {@code work} row, leaving the dispatch row for a later step. This happens only
   * if the test disables {@link Rule#SUCCESS_IS_STORED}.
   */
  private void readWork() {
    if (!has(Rule.SUCCESS_IS_STORED) && current.tables.dispatch != Dispatch.ABSENT) {
      step(
          State.APPLICATION,
          "reads the work row and sees that the job has not failed",
          (next, self) -> self.step = Step.READING);
    }
  }

  private void readDispatch() {
    boolean readsAsSucceeded = current.tables.dispatch == Dispatch.ABSENT;
    step(
        State.APPLICATION,
        readsAsSucceeded
            ? "finds no dispatch row and concludes that the job succeeded"
            : "reads the job's dispatch row",
        (next, self) -> {
          next.expect(!readsAsSucceeded || next.tables.hasSucceeded(), Invariant.STATE_IS_ACCURATE);
          self.resetToIdle();
        });
  }

  private void addOperatorSteps() {
    transact(
        State.OPERATOR,
        Transaction.DISABLE_SCOPE,
        "disables the scope",
        setup.has(Feature.DISABLING) && !current.tables.scopeDisabled,
        (next, self) -> transitions.disableScope(next.tables),
        (next, self) -> next.ackedDisable = true,
        (next, self) -> self.resetToIdle());
    transact(
        State.OPERATOR,
        Transaction.ROTATE_EPOCH,
        "rotates the epoch",
        setup.has(Feature.ROTATION) && current.tables.epoch == 0,
        (next, self) -> transitions.rotateEpoch(next.tables),
        (next, self) -> next.ackedRotation = true,
        (next, self) -> self.resetToIdle());
    transact(
        State.OPERATOR,
        Transaction.CONFIRM_NO_DATA_LOSS,
        "confirms that no data was lost before the rotation",
        current.tables.restoreLoss && !current.isRestored,
        (next, self) -> transitions.confirmNoDataLoss(next.tables, /* isRotation= */ true));
    transact(
        State.OPERATOR,
        Transaction.CONFIRM_NO_DATA_LOSS,
        "confirms that no data was lost",
        (current.hadLosslessFailover || setup.has(Feature.MISTAKES)) && current.tables.failoverLoss,
        (next, self) -> {
          next.hasMistake |= !next.hadLosslessFailover;
          transitions.confirmNoDataLoss(next.tables, /* isRotation= */ false);
        });
    if (setup.has(Feature.COMMANDS) && mayRetry()) {
      observe(State.OPERATOR, Finding.NONE);
    }
  }

  private boolean mayRetry() {
    return transitions.mayRetry(current.tables) && current.tables.hasClaimsLeft();
  }

  /** Queries the provider outside a transaction, so the evidence can be stale when it is used. */
  private void queryProvider(int actorId) {
    // Only an operator can resolve a finished job.
    if (!transitions.mayResolve(current.tables)
        || (actorId == State.APPLICATION && current.tables.isFinished())) {
      return;
    }
    if (current.effects > 0) {
      observe(actorId, Finding.APPLIED);
    }
    boolean effectIsRuledOut =
        current.effects == 0 && (!canStillSend() || !has(Rule.NOT_APPLIED_IS_FINAL));
    if (transitions.mayRuleOut(current.tables)
        && (effectIsRuledOut || setup.has(Feature.MISTAKES))) {
      observe(actorId, Finding.NOT_APPLIED);
    }
  }

  private void observe(int actorId, Finding evidence) {
    if (current.actors[actorId].unlockedRead == null) {
      step(
          actorId,
          evidence.observation,
          (next, self) -> {
            self.epoch = next.tables.epoch;
            self.revision = next.tables.revision;
            self.evidence = evidence;
            self.step = Step.ISSUING_COMMAND;
          });
    }
  }

  private boolean canStillSend() {
    for (int actorId = 0; actorId < State.WORKERS; actorId++) {
      Step step = current.actors[actorId].step;
      if (step == Step.PREPARED
          || step == Step.COMMIT_UNKNOWN
          || (step == Step.CLAIMED && !setup.has(Feature.FENCE))) {
        return true;
      }
    }
    return false;
  }

  private void issueCommand(int actorId) {
    Actor actor = current.actors[actorId];
    Finding evidence = actor.evidence;
    boolean isCurrent =
        actor.epoch == current.tables.epoch && actor.revision == current.tables.revision;
    boolean isAllowed =
        (isCurrent || !has(Rule.COMMAND_CHECKS_REVISION))
            && switch (evidence) {
              case NONE -> mayRetry();
              case APPLIED -> transitions.mayResolve(current.tables);
              case NOT_APPLIED -> transitions.mayRuleOut(current.tables);
            };
    if (!isAllowed && actor.unlockedRead == null) {
      step(
          actorId,
          "issues a command, which is refused because the job has changed",
          (next, self) -> self.resetToIdle());
      return;
    }
    transact(
        actorId,
        Transaction.COMMAND,
        evidence.decision,
        isAllowed,
        (next, self) -> {
          switch (evidence) {
            case APPLIED -> transitions.resolveApplied(next.tables);
            case NOT_APPLIED -> {
              next.hasMistake |=
                  setup.has(Feature.MISTAKES) && (current.effects > 0 || canStillSend());
              transitions.resolveNotApplied(next.tables);
            }
            case NONE -> {
              next.wasRetried |= next.tables.isFinished();
              next.wasStartedEarly |=
                  next.tables.beforeStartTime && next.tables.dispatch == Dispatch.READY;
              // An operator who sees a cancellation must override it explicitly.
              next.ackedCancel &= !transitions.isCanceled(next.tables);
              transitions.retry(next.tables);
              next.ackedOutcome = false;
            }
          }
        },
        (next, self) -> {
          next.ackedOutcome |= next.tables.isFinished();
          self.resetToIdle();
        },
        (next, self) -> self.resetToIdle());
  }
}
