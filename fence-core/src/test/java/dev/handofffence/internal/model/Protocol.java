package dev.handofffence.internal.model;

import dev.handofffence.internal.model.Tables.Work;
import java.util.List;
import java.util.Set;

/**
 * The protocol model's transition relation. Given a state, it passes every possible step of the
 * workers, the application, the operator and the environment to a listener.
 */
final class Protocol {

  private final Locking locking;
  private final List<Steps> generators;

  Protocol(Setup setup, Set<Rule> rules, Steps.Listener listener) {
    locking = new Locking(rules);
    generators =
        List.of(
            new WorkerSteps(setup, rules, locking, listener),
            new OperatorSteps(setup, rules, locking, listener),
            new EnvironmentSteps(setup, rules, locking, listener));
  }

  void generateSteps(State state) {
    locking.reset();
    for (Steps generator : generators) {
      generator.generateSteps(state);
    }
  }

  /** Returns whether two transactions that can begin in the current state can deadlock. */
  boolean canDeadlock() {
    return locking.canDeadlock();
  }

  /**
   * Returns whether no further progress is expected: the job is finished, was never enqueued, or
   * has been claimed as often as the {@link Setup} allows.
   */
  static boolean isTerminal(Tables tables) {
    return tables.work == Work.ABSENT || tables.isFinished() || !tables.hasClaimsLeft();
  }
}
