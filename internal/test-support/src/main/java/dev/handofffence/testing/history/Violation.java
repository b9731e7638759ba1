package dev.handofffence.testing.history;

import java.util.List;
import java.util.UUID;

/**
 * A rule of the protocol that a Work breaks.
 *
 * @param rule the rule
 * @param work the Work
 * @param facts what must not be
 * @param history all that is known about the Work, in the order of time
 */
public record Violation(Rule rule, UUID work, List<String> facts, List<String> history) {

  /** Returns a text for people, of several lines. */
  @Override
  public String toString() {
    return """
        Work %s breaks %s, "%s"
          by %s
          History:
            %s"""
        .formatted(
            work,
            rule,
            rule.sentence(),
            String.join("\n     ", facts),
            String.join("\n    ", history));
  }
}
