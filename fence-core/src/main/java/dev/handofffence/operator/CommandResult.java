package dev.handofffence.operator;

import dev.handofffence.Problem;
import java.util.Map;

/** Result of a decision, or of its dry run. */
public interface CommandResult {

  /** Returns the number of Works that it changed, in earlier calls with the same id as well. */
  long changed();

  /** Returns the number of Works that match and were left as they are, by reason. */
  Map<Problem, Long> refused();
}
