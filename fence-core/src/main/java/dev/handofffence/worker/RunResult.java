package dev.handofffence.worker;

import dev.handofffence.Problem;
import java.util.Optional;

/** Result of one pass. */
public interface RunResult {

  /** Returns the number of executors that were called. */
  int attempts();

  /** Returns the number of Works that succeeded, failed or were canceled. */
  int finished();

  /** Returns why the pass ended early; empty when it did not. */
  Optional<Problem> stoppedBy();
}
