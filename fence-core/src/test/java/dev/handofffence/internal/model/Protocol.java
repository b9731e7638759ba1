package dev.handofffence.internal.model;

import dev.handofffence.internal.model.Tables.Work;
import java.util.List;
import java.util.Set;

/** Generates the successors of a state. */
final class Protocol {

  private final Locking locking;
  private final List<Steps> generators;

  Protocol(Setup setup, Set<Rule> rules, Steps.Sink sink) {
    locking = new Locking(rules);
    generators =
        List.of(
            new Workers(setup, rules, locking, sink),
            new Operators(setup, rules, locking, sink),
            new World(setup, rules, locking, sink));
  }

  void from(State state) {
    locking.reset();
    for (Steps generator : generators) {
      generator.from(state);
    }
  }

  /** Returns whether two transactions that can begin in the current state can deadlock. */
  boolean canDeadlock() {
    return locking.canDeadlock();
  }

  /** Returns whether the job is finished, was never enqueued or has reached the claim bound. */
  static boolean isTerminal(Tables tables) {
    return tables.work == Work.ABSENT || tables.isFinished() || !tables.hasClaimsLeft();
  }
}
