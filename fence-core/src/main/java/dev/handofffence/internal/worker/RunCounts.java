package dev.handofffence.internal.worker;

import dev.handofffence.Problem;
import dev.handofffence.worker.RunResult;
import java.util.Optional;

/**
 * Counts of one pass.
 *
 * @param claimed attempts that this pass owned
 * @param attempts executors that ran
 * @param succeeded Works that ended as succeeded
 * @param retried Works that wait for another attempt
 * @param suspended Works that wait for a decision
 * @param withoutEffect Works that ended as failed or canceled
 * @param quarantined late results that were kept out of their Work
 */
public record RunCounts(
    int claimed,
    int attempts,
    int succeeded,
    int retried,
    int suspended,
    int withoutEffect,
    int quarantined,
    Optional<Problem> stoppedBy)
    implements RunResult {

  @Override
  public int finished() {
    return succeeded + withoutEffect;
  }

  /** Returns the same counts with what ended the pass. */
  RunCounts stoppedBy(Optional<Problem> problem) {
    return new RunCounts(
        claimed, attempts, succeeded, retried, suspended, withoutEffect, quarantined, problem);
  }
}
