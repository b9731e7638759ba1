package dev.handofffence.internal.ledger;

import static dev.handofffence.internal.ledger.Lists.only;
import static java.util.stream.Collectors.toSet;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Quirk: a worker stalls, and reports only after the store has ended its claim. <b>The late report
 * takes the place of the one in the attempt's permit.</b>
 *
 * <p>A worker knows better than the store what its attempt has done. If its lease expires after the
 * handoff, the store must assume that it has sent. When the worker then reports that it could not
 * even connect to the bank, that assumption is dropped, and the effect is no.
 */
final class LateReports {

  private LateReports() {}

  /** Returns the reports in the permits that were not replaced, and then the other facts. */
  static List<Fact> apply(List<Permit> permits, List<Fact> otherFacts) {
    List<Fact> late = only(otherFacts, each -> each.source() == Fact.Source.WORKER);
    Set<Integer> replaced = late.stream().map(Fact::generation).collect(toSet());
    Stream<Fact> onTime =
        only(permits, it -> !replaced.contains(it.generation())).stream().map(Permit::report);
    return Lists.concat(onTime.filter(Objects::nonNull).toList(), otherFacts);
  }
}
