package dev.handofffence.internal.model;

import dev.handofffence.internal.model.Actor.Finding;
import dev.handofffence.internal.model.Actor.Step;
import dev.handofffence.internal.model.Setup.Feature;
import dev.handofffence.internal.model.Tables.Dispatch;
import dev.handofffence.internal.model.Tables.Work;
import java.util.Set;
import java.util.function.Predicate;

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
        lookUp();
        cancel();
        reportReversal();
      }
    }
    if (current.actors[State.OPERATOR].evidence.isReport()) {
      useReport();
    } else if (current.actors[State.OPERATOR].step == Step.ISSUING_COMMAND) {
      issueCommand(State.OPERATOR);
    } else {
      queryProvider();
      getReport();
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

  /** The webhook can overtake the attempt's own report. Until it arrives, the effect stands. */
  private void reportReversal() {
    transact(
        State.APPLICATION,
        Transaction.RECORD_OUTCOME,
        "reports that the provider has taken the operation back",
        current.reversibleGeneration > 0,
        (next, self) -> {
          transitions.reverse(next.tables, next.reversibleGeneration);
          next.reversibleGeneration = 0;
          next.effects--;
          next.hasEvidence = false;
          next.reportedSuccesses = 0;
          next.wasRetried = false;
        });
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
        (next, self) -> {
          transitions.rotateEpoch(next.tables);
          next.outdateReport();
        },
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
  private void queryProvider() {
    if (!transitions.mayResolve(current.tables)) {
      return;
    }
    if (current.effects > 0) {
      observe(State.OPERATOR, Finding.APPLIED);
    }

    if (transitions.mayRuleOut(current.tables)
        && (findsNothing(Rule.RULED_OUT_IS_FINAL) || setup.has(Feature.MISTAKES))) {
      observe(State.OPERATOR, Finding.RULED_OUT_BY_OPERATOR);
    }
  }

  /**
   * Gets the provider's complete record. The operator waits only for the attempts that the store
   * has lost. All others go on, before and after the record ends. A record that lists a success has
   * no step, because it acts like the finding "applied".
   */
  private void getReport() {
    if (!setup.has(Feature.REPORTS)
        || current.tables.work == Work.ABSENT
        || (canStillSend(worker -> worker.claimLost) && has(Rule.REPORT_FOLLOWS_LOST_SENDERS))) {
      return;
    }
    if (current.effects > 0) {
      observe(State.OPERATOR, Finding.LISTED_AS_PENDING);
    } else if (current.wasDeclined && current.isRestored) {
      observe(State.OPERATOR, Finding.LISTED_AS_REJECTED);
    } else {
      observe(State.OPERATOR, Finding.UNLISTED);
    }
  }

  /** Records a report's line, and then releases the job. Neither expects a revision. */
  private void useReport() {
    Finding report = current.actors[State.OPERATOR].evidence;
    boolean isLine = report == Finding.LISTED_AS_PENDING || report == Finding.LISTED_AS_REJECTED;
    step(State.OPERATOR, "discards the report", (next, self) -> self.resetToIdle());
    if (isLine) {
      transact(
          State.OPERATOR,
          Transaction.COMMAND,
          report.decision,
          transitions.mayResolve(current.tables) && !transitions.hasSuccess(current.tables),
          (next, self) -> {
            if (report == Finding.LISTED_AS_PENDING) {
              transitions.listAsPending(next.tables);
            } else {
              transitions.listAsRejected(next.tables);
            }
          },
          (next, self) -> self.evidence = Finding.UNLISTED,
          (next, self) -> self.resetToIdle());
      return;
    }
    transact(
        State.OPERATOR,
        Transaction.COMMAND,
        report.decision,
        transitions.mayReleaseOnReport(current.tables, report == Finding.UNLISTED),
        (next, self) -> {
          transitions.release(next.tables);
          next.expect(
              !(next.wasDeclined && next.isRestored && next.tables.dispatch == Dispatch.READY),
              Invariant.DECLINED_IS_NOT_RELEASED);
        });
  }

  /**
   * Calls the reconciler. It sees only the provider, so it is the library that waits for the
   * sender. A negative answer that comes too early changes nothing, and therefore has no step.
   */
  private void lookUp() {
    if (!transitions.mayLookUp(current.tables)) {
      return;
    }
    if (current.effects > 0) {
      observe(State.APPLICATION, Finding.APPLIED);
      if (setup.has(Feature.PENDING_LOOKUPS)) {
        observe(State.APPLICATION, Finding.PENDING);
      }
    }
    if (findsNothing(Rule.NOT_FOUND_WAITS_FOR_SENDER) || setup.has(Feature.SLOW_PROVIDER)) {
      observe(State.APPLICATION, Finding.NOT_FOUND);
    }
    if (findsNothing(Rule.RULED_OUT_WAITS_FOR_SENDER) || setup.has(Feature.FALSE_RULED_OUT)) {
      observe(State.APPLICATION, Finding.RULED_OUT);
    }
  }

  private boolean findsNothing(Rule waitsForSender) {
    return current.effects == 0 && (!canStillSend() || !has(waitsForSender));
  }

  /** Returns whether a negative answer is wrong in a way that the given feature allows. */
  private boolean isWrong(Feature allowedBy) {
    return setup.has(allowedBy) && (current.effects > 0 || canStillSend());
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
    return canStillSend(worker -> true);
  }

  private boolean canStillSend(Predicate<Actor> isIncluded) {
    for (int actorId = 0; actorId < State.WORKERS; actorId++) {
      Step step = current.actors[actorId].step;
      boolean canSend =
          step == Step.PREPARED
              || step == Step.COMMIT_UNKNOWN
              || (step == Step.CLAIMED && !setup.has(Feature.FENCE));
      if (canSend && isIncluded.test(current.actors[actorId])) {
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
              case RULED_OUT_BY_OPERATOR -> transitions.mayRuleOut(current.tables);
              case NOT_FOUND, RULED_OUT, PENDING -> transitions.mayLookUp(current.tables);
              default -> throw new IllegalStateException(evidence.name());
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
            case RULED_OUT_BY_OPERATOR -> {
              next.hasMistake |= isWrong(Feature.MISTAKES);
              transitions.resolveRuledOut(next.tables);
            }
            case NOT_FOUND -> {
              // The documented limit: a lookup can miss a slow request whose record was lost.
              next.hasMistake |=
                  isWrong(Feature.SLOW_PROVIDER) && next.isRestored && next.tables.hasOpenLoss();
              transitions.answerNotFound(next.tables);
            }
            case RULED_OUT -> {
              next.hasMistake |= isWrong(Feature.FALSE_RULED_OUT);
              transitions.answerRuledOut(next.tables);
            }
            case PENDING -> {
              next.hasEvidence = true;
              transitions.answerPending(next.tables);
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
            default -> throw new IllegalStateException(evidence.name());
          }
        },
        (next, self) -> {
          next.ackedOutcome |= next.tables.isFinished();
          self.resetToIdle();
        },
        (next, self) -> self.resetToIdle());
  }
}
