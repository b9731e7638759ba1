package dev.handofffence.internal.model;

import dev.handofffence.internal.model.Actor.Step;
import dev.handofffence.internal.model.Setup.Part;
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
  void tell() {
    if (s.now.dispatch == Dispatch.LEASED && !s.now.leaseEnded) {
      move(WORLD, "the lease expires", (n, self) -> n.now.leaseEnded = true);
    }
    if (setup.has(Part.DEADLINE) && s.now.work != Work.ABSENT && !s.now.deadlinePassed) {
      move(WORLD, "the deadline passes", (n, self) -> n.now.deadlinePassed = true);
    }
    if (setup.has(Part.KEY_EXPIRY) && s.now.ambiguous && !s.now.windowPassed && !canSend()) {
      move(WORLD, "the provider forgets the key", (n, self) -> n.now.windowPassed = true);
    }
    boolean canLoseSomething = s.packTables() != s.flushed;
    for (int i = 0; i < State.WORKERS; i++) {
      Actor a = s.actors[i];
      canLoseSomething |= a.step == Step.IN_HANDOFF;
      if (a.step != Step.IDLE) {
        fault(i, "dies", "", (n, self) -> self.becomesIdle());
      } else if (a.epoch != s.now.epoch) {
        move(i, "restarts in the new epoch", (n, self) -> self.epoch = n.now.epoch);
      }
    }
    if (canLoseSomething) {
      fault(WORLD, "the server crashes and comes back", "", (n, self) -> crash(n));
    }
    if (setup.has(Part.FAILOVER) && !s.isRestored && s.now.permits[1] != Permit.ABSENT) {
      failOver("a failover loses every claim", t -> {});
      failOver("a failover loses everything after the first claim", transitions::claim);
    }
    if (setup.has(Part.RESTORE) && s.now.epoch == 0 && s.now.work != Work.ABSENT) {
      restore();
    }
  }

  /** The window reserves the attempt timeout, so an attempt ends before the key expires. */
  private boolean canSend() {
    return Stream.of(s.actors)
        .limit(State.WORKERS)
        .anyMatch(worker -> worker.step != Step.IDLE && worker.step != Step.ENDED);
  }

  private static void crash(State n) {
    n.unpackTables(n.flushed);
    n.now.revision++; // no actor has observed this state
    forgetTransactions(n);
  }

  private static void forgetTransactions(State n) {
    for (int i = 0; i < State.WORKERS; i++) {
      Actor a = n.actors[i];
      if (a.step == Step.IN_HANDOFF) {
        a.step = Step.COMMIT_UNKNOWN;
      }
      a.isForgotten |= a.step == Step.COMMIT_UNKNOWN && !n.now.isInLedger(a);
    }
  }

  private void restore() {
    restore("the store is restored to before the first claim", t -> {});
    if (s.now.permits[1] != Permit.ABSENT) {
      restore("the store is restored to when the first claim was leased", transitions::claim);
      restore(
          "the store is restored to when the first claim was lost",
          t -> {
            transitions.claim(t);
            t.ledger |= 1 << t.generation;
            transitions.end(t, Exit.LOST);
          });
    }
    if (s.wasRunAgain) {
      restore("the store is restored to when the job was canceled", transitions::cancel);
    }
  }

  private interface Past {
    void on(Tables tables);
  }

  /**
   * Recovery precedes every later transaction. Attempts that outlive the failover are not modeled.
   */
  private void failOver(String what, Past past) {
    rewind(
        what,
        n -> {
          past.on(n.now);
          transitions.recoverFromFailover(n.now);
          for (int i = 0; i < State.WORKERS; i++) {
            n.actors[i].becomesIdle();
          }
        });
  }

  private void restore(String what, Past past) {
    rewind(
        what,
        n -> {
          past.on(n.now);
          n.now.epoch = 1;
        });
  }

  /** Returns to an older state and discards earlier acknowledgments. */
  private void rewind(String what, Consumer<State> past) {
    move(
        WORLD,
        what,
        (n, self) -> {
          n.unpackTables(new State(setup).flushed);
          transitions.accept(n.now);
          past.accept(n);
          n.flush();
          forgetTransactions(n);
          n.isRestored = true;
          n.ackedGenerations = (1 << (n.now.generation + 1)) - 1;
          n.ackedOutcome = false;
          n.ackedCancel = false;
          n.ackedDisable = false;
        });
  }
}
