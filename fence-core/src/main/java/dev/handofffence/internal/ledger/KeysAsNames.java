package dev.handofffence.internal.ledger;

import static dev.handofffence.internal.ledger.Lists.any;
import static dev.handofffence.internal.ledger.Lists.only;
import static java.util.Comparator.comparing;
import static java.util.Objects.requireNonNull;

import dev.handofffence.internal.ledger.Fact.Status;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Quirk: a statement has no IDs, so a payment is stored under the job's provider key. The bank's ID
 * may arrive later, and is then no second payment. <b>Such an operation takes the name of the first
 * one that is accepted or paid after it.</b>
 */
final class KeysAsNames {
  private final List<Permit> senders;
  private final List<Fact> facts;
  private final Map<String, String> names = new HashMap<>();

  KeysAsNames(List<Permit> permits, List<Fact> facts, List<Fact> notes) {
    this.senders = only(permits, Permit::wasAbleToSend);
    this.facts = facts;
    for (Fact note : only(notes, Note.Kind.WITHOUT_ID::matches)) {
      String key = requireNonNull(note.reference());
      laterName(about(key)).ifPresent(name -> names.put(key, name));
    }
  }

  /** Returns the bank's ID for each key that has got one. */
  Map<String, String> names() {
    return Map.copyOf(names);
  }

  List<Fact> apply() {
    return names.isEmpty() ? facts : facts.stream().map(this::renamed).toList();
  }

  private Fact renamed(Fact fact) {
    String name = names.get(fact.reference());
    return name != null && fact instanceof Fact.Outcome ? fact.about(name) : fact;
  }

  /** An operation that was rejected or has a doubt may be something else than the payment. */
  private Optional<String> laterName(List<Fact> keyed) {
    if (keyed.isEmpty() || any(keyed, each -> each.is(Status.REJECTED) || each.isOfAttempt())) {
      return Optional.empty();
    }
    return only(facts, each -> each.isSuccess() || each.is(Status.ACCEPTED)).stream()
        .map(each -> about(each.reference()))
        .filter(named -> !named.isEmpty() && canBeTheSame(keyed, named))
        .min(comparing(named -> any(named, each -> each.is(Status.REJECTED))))
        .map(named -> named.getFirst().reference());
  }

  /**
   * Two lines of one statement are two payments. So is the payment of a retry, and one with which
   * the bank has answered one of several attempts, because the statement may show another's.
   */
  private boolean canBeTheSame(List<Fact> keyed, List<Fact> named) {
    return !any(named, each -> each.revision() <= keyed.getFirst().revision())
        && !any(named, Fact.Doubt.class::isInstance)
        && (senders.size() <= 1
            || (!any(named, Fact::isOfAttempt) && lastOrigin(named) <= lastOrigin(keyed)));
  }

  /** Returns the last attempt that can have created an operation. */
  private int lastOrigin(List<Fact> reports) {
    int first =
        only(reports, Fact::isVerdict).stream()
            .mapToInt(Fact::generation)
            .min()
            .orElse(Integer.MAX_VALUE);
    return senders.stream().mapToInt(Permit::generation).filter(it -> it <= first).max().orElse(0);
  }

  private List<Fact> about(@Nullable String operation) {
    return only(
        facts,
        each -> each.status() != null && operation != null && operation.equals(each.reference()));
  }
}
