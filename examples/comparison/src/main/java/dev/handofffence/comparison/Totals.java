package dev.handofffence.comparison;

import dev.handofffence.comparison.Result.Status;
import java.util.List;

/** The payments that one implementation ({@link Strategy}) processed, counted by outcome. */
record Totals(long chargedOnce, long chargedTwice, long notCharged, long needOperator) {

  static Totals of(Strategy strategy, List<Result> results) {
    List<Result> matching =
        results.stream().filter(r -> r.payment().strategy().equals(strategy)).toList();
    return new Totals(
        matching.stream().filter(r -> r.charges() == 1).count(),
        matching.stream().filter(r -> r.charges() > 1).count(),
        matching.stream().filter(r -> r.charges() == 0).count(),
        matching.stream().filter(r -> r.status() == Status.NEEDS_OPERATOR).count());
  }
}
