package dev.handofffence.internal.model;

import dev.handofffence.internal.model.Actor.Step;
import dev.handofffence.internal.model.Setup.Feature;
import dev.handofffence.internal.model.Tables.Dispatch;
import dev.handofffence.internal.model.Tables.Permit;
import dev.handofffence.internal.model.Tables.Work;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Generates the steps of the protocol model that no actor controls: the passing of time, crashes,
 * failovers and restores.
 */
final class EnvironmentSteps extends Steps {

  EnvironmentSteps(Setup setup, Set<Rule> rules, Locking locking, Listener listener) {
    super(setup, rules, locking, listener);
  }

  @Override
  void generate() {
    if (current.tables.dispatch == Dispatch.LEASED && !current.tables.leaseExpired) {
      step(ENVIRONMENT, "the lease expires", (next, self) -> next.tables.leaseExpired = true);
    }
    if (setup.has(Feature.DEADLINE)
        && current.tables.work != Work.ABSENT
        && !current.tables.deadlinePassed) {
      step(ENVIRONMENT, "the deadline passes", (next, self) -> next.tables.deadlinePassed = true);
    }
    if (setup.has(Feature.KEY_EXPIRY)
        && transitions.isAmbiguous(current.tables)
        && !current.tables.windowPassed
        && !canSend()) {
      step(
          ENVIRONMENT,
          "the provider forgets the idempotency key",
          (next, self) -> next.tables.windowPassed = true);
    }
    if (current.tables.beforeStartTime) {
      step(
          ENVIRONMENT,
          "the start time arrives",
          (next, self) -> {
            next.tables.beforeStartTime = false;
            next.wasStartedEarly = false;
          });
    }
    boolean hasUnflushedState = current.packTables() != current.flushed;
    for (int i = 0; i < State.WORKERS; i++) {
      Actor actor = current.actors[i];
      hasUnflushedState |= actor.step == Step.IN_HANDOFF;
      if (actor.step != Step.IDLE) {
        fault(i, "crashes", "", (next, self) -> self.resetToIdle());
      } else if (actor.epoch != current.tables.epoch) {
        step(i, "restarts in the new epoch", (next, self) -> self.epoch = next.tables.epoch);
      }
    }
    if (hasUnflushedState) {
      fault(ENVIRONMENT, "the server crashes and restarts", "", (next, self) -> crash(next));
    }
    if (!current.hadLosslessFailover) {
      failOver();
    }
    if (setup.has(Feature.RESTORE)
        && current.tables.epoch == 0
        && !current.wasStartedEarly // see failOver()
        && current.tables.work != Work.ABSENT) {
      restore();
    }
  }

  /**
   * Returns whether a worker is in an attempt that can still call the provider. The idempotency
   * window cannot end during such an attempt, because the library starts an attempt only if the
   * time left in the window exceeds the attempt's timeout.
   */
  private boolean canSend() {
    return Stream.of(current.actors)
        .limit(State.WORKERS)
        .anyMatch(worker -> worker.step != Step.IDLE && worker.step != Step.RETURNED);
  }

  private static void crash(State next) {
    next.unpackTables(next.flushed);
    next.tables.revision++; // invalidates the revisions that actors have read
    abortHandoffs(next);
  }

  /**
   * Aborts the open handoff transactions. An affected worker does not know whether its handoff
   * committed.
   */
  private static void abortHandoffs(State next) {
    for (int i = 0; i < State.WORKERS; i++) {
      Actor actor = next.actors[i];
      if (actor.step == Step.IN_HANDOFF) {
        actor.step = Step.COMMIT_UNKNOWN;
      }
      actor.transactionLost |= actor.step == Step.COMMIT_UNKNOWN && !next.tables.isInLedger(actor);
    }
  }

  private void restore() {
    restore("the store is restored from a backup taken before the first claim", tables -> {});
    if (current.tables.permits[1] != Permit.ABSENT) {
      restore(
          "the store is restored from a backup taken just after the first claim",
          transitions::claim);
      restore(
          "the store is restored from a backup taken just after the first lease was recovered",
          tables -> {
            transitions.claim(tables);
            // Model only the ambiguous case. An unambiguous job would become ready again, and
            // the first restore in this method already covers a ready job.
            tables.ledger = 1 << tables.generation;
            transitions.endClaim(tables, Exit.LEASE_LOST);
            tables.ledger &= current.tables.ledger;
          });
    }
    if (current.wasRetried) {
      restore(
          "the store is restored from a backup taken just after the job was canceled",
          transitions::cancel);
    }
  }

  /**
   * The state to which a restore or failover reverts the database. To build that state, {@link
   * #rewind} starts with a newly enqueued job, and {@code applyTo} replays the changes that were
   * not lost.
   */
  private interface RestorePoint {
    void applyTo(Tables tables);
  }

  /**
   * Adds one step for each possible failover. A sequence of steps contains at most one failover.
   * The library records a failover before it runs any other transaction, so that is part of the
   * same step. A worker reviews the job in a later step.
   */
  private void failOver() {
    if (setup.has(Feature.LOSSLESS_FAILOVER)
        && current.tables.dispatch != Dispatch.ABSENT
        && (!current.isRestored || current.tables.epoch > 0)) {
      step(
          ENVIRONMENT,
          "a failover loses nothing",
          (next, self) -> {
            crash(next);
            next.hadLosslessFailover = true;
            next.outdateReport();
            transitions.recordFailover(next.tables);
            next.flush();
          });
    }
    // The failovers below lose data. They are skipped if an operator ran the job before its start
    // time, because the library does not protect such a job from a second effect.
    if (!setup.has(Feature.FAILOVER)
        || current.isRestored
        || current.tables.epoch > 0
        || current.tables.lastPermit() == 0
        || current.wasStartedEarly) {
      return;
    }
    failOver("a failover loses every claim", tables -> {});
    if (current.tables.permits[1] != Permit.ABSENT) {
      failOver("a failover loses everything after the first claim", transitions::claim);
    }
    if (current.wasRetried) {
      failOver("a failover loses the retry of the canceled job", transitions::cancel);
    }
    rewind(
        "a failover loses the job, and the client enqueues it again",
        next -> transitions.markRepeatedEnqueue(next.tables));
    if (!has(Rule.REPLAY_PERIOD_AWAITS_ACKNOWLEDGMENT)) {
      rewind("a failover loses the job, and hours later an operator enqueues it again", next -> {});
    }
  }

  private void failOver(String description, RestorePoint restorePoint) {
    rewind(
        description,
        next -> {
          restorePoint.applyTo(next.tables);
          transitions.recordFailover(next.tables);
        });
  }

  private void restore(String description, RestorePoint restorePoint) {
    rewind(
        description,
        next -> {
          restorePoint.applyTo(next.tables);
          transitions.rotateEpoch(next.tables);
        });
  }

  /**
   * Adds a step that reverts the database to an earlier state. The step can undo commits that
   * callers saw succeed, so the invariants stop requiring those commits to be durable.
   */
  private void rewind(String description, Consumer<State> restorePoint) {
    step(
        ENVIRONMENT,
        description,
        (next, self) -> {
          next.unpackTables(new State(setup).flushed);
          transitions.enqueue(next.tables);
          next.tables.beforeStartTime = current.tables.beforeStartTime; // the clock does not rewind
          restorePoint.accept(next);
          next.tables.revision += 1000; // invalidates the revisions that actors have read
          next.tables.leaseExpired =
              next.tables.dispatch == Dispatch.LEASED
                  && (current.tables.leaseExpired || current.tables.permits[1] != Permit.ADMITTED);
          loseClaims(next);
          next.outdateReport();
          next.hasEvidence = false;
          next.reportedSuccesses = 0;
          next.flush();
          abortHandoffs(next);
          next.isRestored = true;
          next.ackedGenerations = (1 << (next.tables.generation + 1)) - 1;
          next.ackedOutcome = false;
          next.ackedCancel = false;
          next.ackedDisable = false;
        });
  }

  /**
   * Marks the claims and handoff records that a failover or restore has lost. The workers are
   * unaware of the loss and continue their attempts. In the library, a later claim differs from a
   * lost one in its epoch or lease generation. To model this, the lost claim gets lease generation
   * 0, which matches no row.
   */
  private void loseClaims(State next) {
    for (int i = 0; i < State.WORKERS; i++) {
      Actor actor = next.actors[i];
      actor.hasReported = false;
      actor.handoffRecordLost = actor.step == Step.PREPARED;
      actor.claimLost |= actor.generation > next.tables.generation;
      if (actor.claimLost && (next.tables.epoch > 0 || has(Rule.FAILOVER_SKIPS_GENERATIONS))) {
        actor.generation = 0;
      }
    }
  }
}
