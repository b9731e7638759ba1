package dev.handofffence.testing.history;

import java.util.List;
import java.util.UUID;

/**
 * A violation of {@code docs/internals/protocol.md} that {@link HistoryChecker} found in the
 * history of a job.
 *
 * @param rule the violated rule
 * @param work the job ID
 * @param facts the observations, such as database rows or provider calls, that violate the rule
 * @param history all observations about the job, in chronological order
 */
public record Violation(Rule rule, UUID work, List<String> facts, List<String> history) {

  /** Returns a multi-line description. */
  @Override
  public String toString() {
    return """
    Job %s violates %s, "%s"
      by %s
      History:
        %s\
    """
        .formatted(
            work,
            rule,
            rule.sentence(),
            String.join("\n     ", facts),
            String.join("\n    ", history));
  }
}
