package dev.handofffence.internal.model;

import dev.handofffence.internal.model.Tables.Dispatch;
import java.util.Set;

/**
 * The steps available to a group of actors. A transaction that locks before it reads is one atomic
 * step.
 */
abstract class Steps {

  /** The pseudo-actor for environment events. */
  static final int WORLD = -1;

  /** The effect of a step on the state and its actor. */
  interface Change {
    void on(State next, Actor self);
  }

  /** Receives each step that is possible in a state. */
  interface Sink {

    void onStep(int actor, String description, String suffix, Change change);
  }

  final Setup setup;
  final Transitions transitions;

  /** The state being expanded. */
  State s;

  private final Set<Rule> rules;
  private final Locking locking;
  private final Sink sink;

  Steps(Setup setup, Set<Rule> rules, Locking locking, Sink sink) {
    this.setup = setup;
    this.rules = rules;
    this.locking = locking;
    this.sink = sink;
    transitions = new Transitions(setup.contract(), rules);
    s = new State(setup);
  }

  final void from(State state) {
    s = state;
    generate();
  }

  abstract void generate();

  final boolean has(Rule rule) {
    return rules.contains(rule);
  }

  final void step(int actor, String description, Change change) {
    sink.onStep(actor, description, "", change);
  }

  /** Adds a step that counts toward the fault bound. */
  final void fault(int actor, String description, String suffix, Change change) {
    if (s.faultsLeft > 0) {
      sink.onStep(
          actor,
          description,
          suffix,
          (next, self) -> {
            next.faultsLeft--;
            change.on(next, self);
          });
    }
  }

  /** Adds a transaction after which the actor is idle, whether or not it commits. */
  final void transact(
      int actor, Transaction transaction, String description, boolean isAllowed, Change writes) {
    Change after = (next, self) -> self.resetToIdle();
    transact(actor, transaction, description, isAllowed, writes, after, after);
  }

  /**
   * Adds a transaction. If its locking rule is disabled, the read and the write are separate steps.
   *
   * @param isAllowed the precondition
   * @param acknowledged applied if the commit is acknowledged
   * @param unacknowledged applied otherwise
   */
  final void transact(
      int actor,
      Transaction transaction,
      String description,
      boolean isAllowed,
      Change writes,
      Change acknowledged,
      Change unacknowledged) {
    Transaction unlockedRead = s.actors[actor].unlockedRead;
    if (unlockedRead == null
        && isAllowed
        && transaction.lockRule != null
        && !has(transaction.lockRule)) {
      step(actor, "reads without locking", (next, self) -> self.unlockedRead = transaction);
    } else if (unlockedRead == transaction
        && transaction != Transaction.ENQUEUE
        && s.now.dispatch == Dispatch.ABSENT) {
      step(actor, "finds that the row was deleted", (next, self) -> self.resetToIdle());
    } else if (unlockedRead == transaction || (unlockedRead == null && isAllowed)) {
      if (locking.begin(actor, transaction, s)) {
        commit(actor, transaction, description, writes, acknowledged, unacknowledged);
      }
    }
  }

  /** Returns whether a transaction that stays open can acquire its locks. */
  final boolean tryLock(int actor, Transaction transaction) {
    return locking.begin(actor, transaction, s);
  }

  final void commit(
      int actor,
      Transaction transaction,
      String description,
      Change writes,
      Change acknowledged,
      Change unacknowledged) {
    boolean isFlushed = transaction.flushRule != null && has(transaction.flushRule);
    Change committed =
        (next, self) -> {
          writes.on(next, self);
          self.unlockedRead = null;
          if (isFlushed) {
            next.flush();
          }
        };
    step(actor, description, then(committed, acknowledged));
    fault(
        actor,
        description,
        ", but the commit is not acknowledged",
        then(committed, unacknowledged));
    fault(actor, description, ", but the commit is lost", unacknowledged);
  }

  private static Change then(Change first, Change second) {
    return (next, self) -> {
      first.on(next, self);
      second.on(next, self);
    };
  }
}
