package dev.handofffence.internal.model;

import dev.handofffence.internal.model.Actor.Step;
import dev.handofffence.internal.model.Setup.Feature;
import dev.handofffence.internal.model.Tables.Dispatch;
import dev.handofffence.internal.model.Tables.Permit;
import dev.handofffence.internal.model.Tables.Work;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Environment events: expiry, crashes and restores. */
final class World extends Steps {

  World(Setup setup, Set<Rule> rules, Locking locking, Sink sink) {
    super(setup, rules, locking, sink);
  }

  @Override
  void generate() {
    if (s.now.dispatch == Dispatch.LEASED && !s.now.leaseExpired) {
      step(WORLD, "the lease expires", (n, self) -> n.now.leaseExpired = true);
    }
    if (setup.has(Feature.DEADLINE) && s.now.work != Work.ABSENT && !s.now.deadlinePassed) {
      step(WORLD, "the deadline passes", (n, self) -> n.now.deadlinePassed = true);
    }
    if (setup.has(Feature.KEY_EXPIRY) && s.now.ambiguous && !s.now.windowPassed && !canSend()) {
      step(WORLD, "the provider forgets the key", (n, self) -> n.now.windowPassed = true);
    }
    if (s.now.beforeStartTime) {
      step(
          WORLD,
          "the start time arrives",
          (n, self) -> {
            n.now.beforeStartTime = false;
            n.wasStartedEarly = false;
          });
    }
    boolean hasUnflushedState = s.packTables() != s.flushed;
    for (int i = 0; i < State.WORKERS; i++) {
      Actor actor = s.actors[i];
      hasUnflushedState |= actor.step == Step.IN_HANDOFF;
      if (actor.step != Step.IDLE) {
        fault(i, "dies", "", (n, self) -> self.resetToIdle());
      } else if (actor.epoch != s.now.epoch) {
        step(i, "restarts in the new epoch", (n, self) -> self.epoch = n.now.epoch);
      }
    }
    if (hasUnflushedState) {
      fault(WORLD, "the server crashes and restarts", "", (n, self) -> crash(n));
    }
    if (!s.hadLosslessFailover) {
      failOver();
    }
    if (setup.has(Feature.RESTORE) && s.now.epoch == 0 && s.now.work != Work.ABSENT) {
      restore();
    }
  }

  /** The window reserves the attempt timeout, so an attempt ends before the key expires. */
  private boolean canSend() {
    return Stream.of(s.actors)
        .limit(State.WORKERS)
        .anyMatch(worker -> worker.step != Step.IDLE && worker.step != Step.RETURNED);
  }

  private static void crash(State n) {
    n.unpackTables(n.flushed);
    n.now.revision++; // no actor has observed this state
    forgetTransactions(n);
  }

  private static void forgetTransactions(State n) {
    for (int i = 0; i < State.WORKERS; i++) {
      Actor actor = n.actors[i];
      if (actor.step == Step.IN_HANDOFF) {
        actor.step = Step.COMMIT_UNKNOWN;
      }
      actor.isForgotten |= actor.step == Step.COMMIT_UNKNOWN && !n.now.isInLedger(actor);
    }
  }

  private void restore() {
    restore("the store is restored to before the first claim", tables -> {});
    if (s.now.permits[1] != Permit.ABSENT) {
      restore("the store is restored to when the first claim was leased", transitions::claim);
      restore(
          "the store is restored to when the first claim was lost",
          tables -> {
            transitions.claim(tables);
            tables.ledger = s.now.ledger & (1 << tables.generation);
            tables.ambiguous =
                true; // a job that stays unambiguous is like one before its first claim

            transitions.end(tables, Exit.LOST);
          });
    }
    if (s.wasRetried) {
      restore("the store is restored to when the job was canceled", transitions::cancel);
    }
  }

  private interface RestorePoint {
    void applyTo(Tables tables);
  }

  /** A history has at most one failover. Recovery precedes every later transaction. */
  private void failOver() {
    if (setup.has(Feature.LOSSLESS_FAILOVER)
        && s.now.dispatch != Dispatch.ABSENT
        && (!s.isRestored || s.now.epoch > 0)) {
      step(
          WORLD,
          "a failover loses nothing",
          (n, self) -> {
            crash(n);
            n.hadLosslessFailover = true;
            transitions.recoverFromFailover(n.now);
            n.flush();
          });
    }
    // Losing the early start of a scheduled job is a documented limit.
    if (!setup.has(Feature.FAILOVER)
        || s.isRestored
        || s.now.epoch > 0
        || s.now.lastPermit() == 0
        || s.wasStartedEarly) {
      return;
    }
    failOver("a failover loses every claim", tables -> {});
    if (s.now.permits[1] != Permit.ABSENT) {
      failOver("a failover loses everything after the first claim", transitions::claim);
    }
    if (s.wasRetried) {
      failOver("a failover loses the retry of the canceled job", transitions::cancel);
    }
    // Another documented limit: repeated enqueues are not protected under manual resolution.
    if (setup.contract().safety() != Contract.Safety.MANUAL_RESOLUTION) {
      rewind(
          "a failover loses the job, and the client enqueues it again",
          n -> transitions.markRepeatedEnqueue(n.now));
    }
  }

  private void failOver(String description, RestorePoint restorePoint) {
    rewind(
        description,
        n -> {
          restorePoint.applyTo(n.now);
          transitions.recoverFromFailover(n.now);
        });
  }

  private void restore(String description, RestorePoint restorePoint) {
    rewind(
        description,
        n -> {
          restorePoint.applyTo(n.now);
          n.now.epoch = 1;
        });
  }

  /** Returns to an older state and discards earlier acknowledgments. */
  private void rewind(String description, Consumer<State> restorePoint) {
    step(
        WORLD,
        description,
        (n, self) -> {
          n.unpackTables(new State(setup).flushed);
          transitions.enqueue(n.now);
          restorePoint.accept(n);
          n.now.revision += 1000; // no actor has observed this state
          n.now.leaseExpired =
              n.now.dispatch == Dispatch.LEASED
                  && (s.now.leaseExpired || s.now.permits[1] != Permit.ADMITTED);
          loseClaims(n);
          n.hasEvidence = false;
          n.reportedSuccesses = 0;
          n.flush();
          forgetTransactions(n);
          n.isRestored = true;
          n.ackedGenerations = (1 << (n.now.generation + 1)) - 1;
          n.ackedOutcome = false;
          n.ackedCancel = false;
          n.ackedDisable = false;
        });
  }

  /** Attempts outlive a data loss. Generation 0 stands for a claim that matches no row. */
  private void loseClaims(State n) {
    for (int i = 0; i < State.WORKERS; i++) {
      Actor actor = n.actors[i];
      actor.hasReported = false;
      actor.lostRecord = actor.step == Step.PREPARED;
      actor.isLost |= actor.generation > n.now.generation;
      if (actor.isLost && (n.now.epoch > 0 || has(Rule.FAILOVER_SKIPS_GENERATIONS))) {
        actor.generation = 0;
      }
    }
  }
}
