package dev.handofffence.model;

import dev.handofffence.model.Tables.Dispatch;
import java.util.Set;

/**
 * The moves that some actors can make. A transaction that locks before it judges is one move:
 * others cannot see inside, they can only wait.
 */
abstract class Steps {

  /** No actor makes the move: it happens. */
  static final int WORLD = -1;

  /** What a move does to the state, and to the actor who makes it. */
  interface Change {
    void on(State next, Actor self);
  }

  /** Takes the moves that are possible in a state. */
  interface Sink {

    /**
     * Takes one.
     *
     * @param actor who makes it, or {@link #WORLD}
     * @param how what became of it; may be empty
     */
    void take(int actor, String what, String how, Change change);
  }

  final Setup setup;
  final Transitions transitions;

  /** The state that the moves begin in. */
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

  /** Tells every move that is possible in a state. */
  final void from(State state) {
    s = state;
    tell();
  }

  abstract void tell();

  final boolean has(Rule rule) {
    return rules.contains(rule);
  }

  final void move(int actor, String what, Change change) {
    sink.take(actor, what, "", change);
  }

  /** A move that only a fault explains; there are only a few of them. */
  final void fault(int actor, String what, String how, Change change) {
    if (s.faultsLeft > 0) {
      sink.take(
          actor,
          what,
          how,
          (n, self) -> {
            n.faultsLeft--;
            change.on(n, self);
          });
    }
  }

  /** One transaction, after which the actor is idle, whatever became of the commit. */
  final void transact(int actor, Transaction t, String what, boolean isAllowed, Change writes) {
    Change after = (n, self) -> self.becomesIdle();
    transact(actor, t, what, isAllowed, writes, after, after);
  }

  /**
   * One transaction. Without the rule that it judges what it has locked it is two moves: the actor
   * looks, and later does what it then decided.
   *
   * @param isAllowed what it judges
   * @param told what follows when the commit is answered
   * @param untold what follows when it is not
   */
  final void transact(
      int actor,
      Transaction t,
      String what,
      boolean isAllowed,
      Change writes,
      Change told,
      Change untold) {
    Transaction trusted = s.actors[actor].trusts;
    if (trusted == null && isAllowed && t.judges != null && !has(t.judges)) {
      move(actor, "looks, and will not look again", (n, self) -> self.trusts = t);
    } else if (trusted == t && t != Transaction.ACCEPT && s.now.dispatch == Dispatch.ABSENT) {
      move(actor, "finds no row any more", (n, self) -> self.becomesIdle());
    } else if (trusted == t || (trusted == null && isAllowed)) {
      if (locking.begin(actor, t, s)) {
        commit(actor, t, what, writes, told, untold);
      }
    }
  }

  /** Whether the actor, who begins a transaction that stays open, gets its locks. */
  final boolean locks(int actor, Transaction t) {
    return locking.begin(actor, t, s);
  }

  final void commit(
      int actor, Transaction t, String what, Change writes, Change told, Change untold) {
    boolean isFlushed = t.flushes != null && has(t.flushes);
    Change committed =
        (n, self) -> {
          writes.on(n, self);
          self.trusts = null;
          if (isFlushed) {
            n.flush();
          }
        };
    move(actor, what, then(committed, told));
    fault(actor, what, ", and does not hear of the commit", then(committed, untold));
    fault(actor, what, ", but the commit is lost", untold);
  }

  private static Change then(Change first, Change second) {
    return (n, self) -> {
      first.on(n, self);
      second.on(n, self);
    };
  }
}
