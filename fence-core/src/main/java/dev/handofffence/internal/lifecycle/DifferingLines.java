package dev.handofffence.internal.lifecycle;

import static dev.handofffence.operator.WorkConflict.Kind.REJECTED_EFFECT;

import dev.handofffence.internal.lifecycle.Conflicts.Conflict;
import dev.handofffence.operator.WorkConflict;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Finds the lines of a settlement report that repeat an outcome which an operator or a retry has
 * replaced (protocol section 7). Such a line is either old, or the outcome has returned. The ledger
 * cannot tell which, so it ignores the line, and a person is asked once per finding.
 */
final class DifferingLines {

  private DifferingLines() {}

  /** Adds the conflicts of such lines, and returns the kinds that the report's result shows. */
  static Set<WorkConflict.Kind> check(Transition to, List<Fact> lines) {
    Set<WorkConflict.Kind> kinds = new HashSet<>();
    for (Conflict conflict : to.contradictions()) {
      if (conflict.kind() != REJECTED_EFFECT || !isUpheld(to.ledger, conflict.subject())) {
        kinds.add(conflict.kind());
      }
    }
    for (Fact line : lines) {
      // A report with both outcomes of an operation tells what is already known.
      boolean hasBoth =
          lines.stream()
              .anyMatch(
                  each -> isSameOperation(each, line) && each.isSuccess() != line.isSuccess());
      if (!hasBoth && differs(to.ledger, line)) {
        kinds.add(REJECTED_EFFECT);
        raiseOnce(to, line);
      }
    }
    return kinds;
  }

  private static boolean differs(Ledger ledger, Fact line) {
    List<Ledger.Success> successes =
        Fact.only(ledger.successes, each -> isSameOperation(each.report(), line));
    if (line.isSuccess()) {
      return successes.isEmpty()
          && ledger.reversals.stream().noneMatch(each -> isSameOperation(each, line));
    }
    return successes.stream().anyMatch(each -> each.standing() == Ledger.Standing.CONFIRMED)
        || isUpheld(ledger, Objects.requireNonNull(line.reference()));
  }

  /** Whether an operator has confirmed the job's operation, and knew of every rejection. */
  private static boolean isUpheld(Ledger ledger, String reference) {
    return ledger.reference().filter(reference::equals).isPresent()
        && ledger.successes.stream()
            .anyMatch(
                each ->
                    each.report().source() == Fact.Source.OPERATOR
                        && each.standing() == Ledger.Standing.CONFIRMED);
  }

  private static void raiseOnce(Transition to, Fact line) {
    boolean isRaised = false;
    for (Fact fact : to.outcomes()) {
      if (fact.source() == Fact.Source.OPERATOR) {
        isRaised = false;
      } else if (fact.is(Fact.Kind.LISTED) && isSameOperation(fact, line)) {
        isRaised = true;
      }
    }
    if (!isRaised) {
      to.add(Fact.reported(Fact.Kind.LISTED, line.source(), line.reference(), line.code(), null));
      to.change.conflicts.add(new Change.Conflict(to.outcomes().size(), REJECTED_EFFECT));
    }
  }

  private static boolean isSameOperation(Fact one, Fact other) {
    return Objects.equals(one.reference(), other.reference());
  }
}
