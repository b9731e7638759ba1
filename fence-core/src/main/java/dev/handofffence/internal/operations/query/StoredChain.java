package dev.handofffence.internal.operations.query;

import static java.util.stream.Collectors.joining;

import dev.handofffence.Effect;
import dev.handofffence.operator.WorkView;
import dev.handofffence.tools.ChainView;
import java.util.List;

/**
 * A chain as operators see it.
 *
 * @param removed the effect of the jobs that retention has removed from its front
 */
record StoredChain(List<WorkView> jobs, Effect removed) implements ChainView {

  @Override
  public Effect effect() {
    if (removed == Effect.YES || !with(Effect.YES).isEmpty()) {
      return Effect.YES;
    }
    return with(Effect.UNKNOWN).isEmpty() ? removed : Effect.UNKNOWN;
  }

  @Override
  public String description() {
    List<WorkView> applied = with(Effect.YES);
    List<WorkView> unknown = with(Effect.UNKNOWN);
    if (applied.size() > 1) {
      return "It happened more than once, through " + keys(applied) + ".";
    } else if (applied.size() == 1) {
      return "It happened through "
          + keys(applied)
          + (unknown.isEmpty()
              ? "."
              : ", and may also have happened through " + keys(unknown) + ".");
    } else if (removed != Effect.NO) {
      return "The job that decides this was removed by retention.";
    } else if (!unknown.isEmpty()) {
      return "It may have happened through " + keys(unknown) + ".";
    }
    return jobs.getLast().state().isTerminal()
        ? "All jobs of the chain finished without an effect."
        : "Not so far. " + jobs.getLast().key() + " has not finished.";
  }

  private List<WorkView> with(Effect effect) {
    return jobs.stream().filter(job -> job.effect() == effect).toList();
  }

  private static String keys(List<WorkView> jobs) {
    return jobs.stream().map(WorkView::key).collect(joining(" and "));
  }

  /** Omits application data. */
  @Override
  public String toString() {
    return "ChainView[" + effect() + "]";
  }
}
