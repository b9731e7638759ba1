package dev.handofffence.internal.operator;

import dev.handofffence.Problem;
import dev.handofffence.operator.CommandResult;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;

/** Counts of a decision so far. Immutable. */
record Tally(long changed, Map<Problem, Long> refused) implements CommandResult {

  static final Tally NONE = new Tally(0, Map.of());

  static Tally of(long changed, Map<Problem, Long> refused) {
    return new Tally(changed, Collections.unmodifiableMap(refused));
  }

  Tally plus(Tally other) {
    Map<Problem, Long> sum = new EnumMap<>(Problem.class);
    sum.putAll(refused);
    other.refused.forEach((problem, count) -> sum.merge(problem, count, Long::sum));
    return of(changed + other.changed, sum);
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder(changed + " changed");
    refused.forEach(
        (problem, count) -> text.append(", ").append(count + " refused with " + problem.code()));
    return text.toString();
  }
}
