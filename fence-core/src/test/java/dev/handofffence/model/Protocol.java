package dev.handofffence.model;

import dev.handofffence.model.Tables.Work;
import java.util.List;
import java.util.Set;

/** Everything that can happen next. */
final class Protocol {

  private final Locking locking;
  private final List<Steps> moves;

  Protocol(Setup setup, Set<Rule> rules, Steps.Sink sink) {
    locking = new Locking(rules);
    moves =
        List.of(
            new Workers(setup, rules, locking, sink),
            new Operators(setup, rules, locking, sink),
            new World(setup, rules, locking, sink));
  }

  /** Tells every move that is possible in a state. */
  void from(State state) {
    locking.reset();
    for (Steps some : moves) {
      some.from(state);
    }
  }

  /** Whether two transactions that could begin in that state can wait for each other for ever. */
  boolean canDeadlock() {
    return locking.canDeadlock();
  }

  /** Whether the Work has ended, was never accepted, or is beyond the claims that are followed. */
  static boolean isAtEnd(Tables t) {
    return t.work == Work.ABSENT || t.hasEnded() || !t.hasClaimsLeft();
  }
}
