package dev.handofffence.internal.model;

import dev.handofffence.internal.model.Tables.Dispatch;
import java.util.Set;

/**
 * Base class for generating the steps that a group of actors can perform in a state of the protocol
 * model. A transaction that locks its rows before reading them is modeled as one atomic step.
 */
abstract class Steps {

  /** The actor index for events that no actor causes, such as a lease expiring. */
  static final int ENVIRONMENT = -1;

  /**
   * What a step does. It modifies {@code next}, a copy of the current state. {@code self} is the
   * actor in {@code next} that performs the step.
   */
  interface Change {
    void apply(State next, Actor self);
  }

  /** Receives each step that is possible in a state. */
  interface Listener {

    void onStep(int actor, String description, String suffix, Change change);
  }

  final Setup setup;
  final Transitions transitions;

  /** The state whose possible steps are being generated. */
  State current;

  private final Set<Rule> rules;
  private final Locking locking;
  private final Listener listener;

  Steps(Setup setup, Set<Rule> rules, Locking locking, Listener listener) {
    this.setup = setup;
    this.rules = rules;
    this.locking = locking;
    this.listener = listener;
    transitions = new Transitions(setup.contract(), rules);
    current = new State(setup);
  }

  final void generateSteps(State state) {
    current = state;
    generate();
  }

  abstract void generate();

  final boolean has(Rule rule) {
    return rules.contains(rule);
  }

  /** Returns whether a handoff can commit after lease recovery has looked for its record. */
  final boolean recoveryCanMissHandoff() {
    return !has(Rule.RECORD_IS_READ_AFTER_LOCK) || !locking.recoveryExcludesHandoff();
  }

  final void step(int actor, String description, Change change) {
    listener.onStep(actor, description, "", change);
  }

  /**
   * Adds a step for a fault, such as a crash or a lost response, unless the maximum number of
   * faults has been reached.
   *
   * @param suffix text that a counterexample appends to the description
   */
  final void fault(int actor, String description, String suffix, Change change) {
    if (current.faultsLeft > 0) {
      listener.onStep(
          actor,
          description,
          suffix,
          (next, self) -> {
            next.faultsLeft--;
            change.apply(next, self);
          });
    }
  }

  /** Adds a transaction. The actor is idle afterward, whether or not the transaction commits. */
  final void transact(
      int actor, Transaction transaction, String description, boolean isAllowed, Change writes) {
    Change after = (next, self) -> self.resetToIdle();
    transact(actor, transaction, description, isAllowed, writes, after, after);
  }

  /**
   * Adds a transaction. A test can disable the protocol rule that makes the transaction lock rows
   * before reading them ({@link Transaction#lockRule}). The read and the write are then separate
   * steps.
   *
   * @param isAllowed whether the transaction's precondition holds
   * @param acknowledged the change if the actor learns that the commit succeeded
   * @param unacknowledged the change if the commit fails or its response is lost
   */
  final void transact(
      int actor,
      Transaction transaction,
      String description,
      boolean isAllowed,
      Change writes,
      Change acknowledged,
      Change unacknowledged) {
    Transaction unlockedRead = current.actors[actor].unlockedRead;
    if (unlockedRead == null
        && isAllowed
        && transaction.lockRule != null
        && !has(transaction.lockRule)) {
      step(actor, "reads without locking", (next, self) -> self.unlockedRead = transaction);
    } else if (unlockedRead == transaction
        && transaction != Transaction.ENQUEUE
        && current.tables.dispatch == Dispatch.ABSENT) {
      step(actor, "finds that the dispatch row was deleted", (next, self) -> self.resetToIdle());
    } else if (unlockedRead == transaction || (unlockedRead == null && isAllowed)) {
      if (locking.begin(actor, transaction, current)) {
        commit(actor, transaction, description, writes, acknowledged, unacknowledged);
      }
    }
  }

  /**
   * Returns whether the transaction can acquire its locks now. Unlike {@link #transact}, this adds
   * no step.
   */
  final boolean tryLock(int actor, Transaction transaction) {
    return locking.begin(actor, transaction, current);
  }

  /**
   * Adds the three possible results of a commit: it succeeds, it succeeds but the response is lost,
   * or it fails.
   */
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
          writes.apply(next, self);
          self.unlockedRead = null;
          if (isFlushed) {
            next.flush();
          }
        };
    step(actor, description, then(committed, acknowledged));
    fault(
        actor,
        description,
        ", but the response to the commit is lost",
        then(committed, unacknowledged));
    fault(actor, description, ", but the commit fails", unacknowledged);
  }

  private static Change then(Change first, Change second) {
    return (next, self) -> {
      first.apply(next, self);
      second.apply(next, self);
    };
  }
}
