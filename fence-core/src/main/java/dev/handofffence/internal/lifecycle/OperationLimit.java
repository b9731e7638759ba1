package dev.handofffence.internal.lifecycle;

import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.internal.ledger.Lists;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Limits the operations that webhooks, reports and lookups can add to one job (protocol section 5).
 * Every change of a job derives its ledger again, so thousands of them would stall a worker.
 *
 * <p>Each kind of outcome has a limit of its own. Declines therefore never keep out a payment, and
 * a payment is left out only when the job has so many that it is already a duplicate.
 */
public final class OperationLimit {

  public static final int MAX = 100;

  private OperationLimit() {}

  /** Returns the facts that the job takes, which include all about operations that it knows. */
  public static List<Fact> admitted(Job job, List<Fact> facts) {
    List<Fact> stored =
        Lists.concat(job.facts.outcomes(), List.copyOf(job.facts.unmatched().values()));
    if (stored.size() + facts.size() <= MAX) {
      return facts;
    }
    Map<Fact.@Nullable Status, Set<String>> operations = new HashMap<>();
    for (Fact fact : stored) {
      if (fact.reference() != null) {
        operations.computeIfAbsent(fact.status(), _ -> new HashSet<>()).add(fact.reference());
      }
    }
    List<Fact> admitted = new ArrayList<>();
    for (Fact fact : facts) {
      String reference = fact.reference();
      Set<String> ofKind = operations.computeIfAbsent(fact.status(), _ -> new HashSet<>());
      if (reference == null) {
        admitted.add(fact);
      } else if (ofKind.size() < MAX || ofKind.contains(reference) || job.hasReference(reference)) {
        ofKind.add(reference);
        admitted.add(fact);
      }
    }
    return admitted;
  }
}
