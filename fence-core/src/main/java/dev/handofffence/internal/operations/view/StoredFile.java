package dev.handofffence.internal.operations.view;

import dev.handofffence.Amount;
import dev.handofffence.operator.FileView;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Implements {@link FileView}.
 *
 * @param isKnownToTheBank whether the provider has mentioned the file or any of its members
 */
public record StoredFile(
    String id,
    String scope,
    String contract,
    Instant recordedAt,
    List<Entry> members,
    boolean isKnownToTheBank)
    implements FileView {

  /** Implements {@link Entry}. */
  public record StoredEntry(
      UUID workId, UUID providerKey, String key, State state, Optional<Amount> amount)
      implements Entry {

    /** Omits application data. */
    @Override
    public String toString() {
      return "Entry[" + workId + ", " + state + "]";
    }
  }

  @Override
  public List<Amount> sums(Set<State> states) {
    Map<String, BigDecimal> sums = new TreeMap<>();
    members.stream()
        .filter(each -> states.contains(each.state()))
        .flatMap(each -> each.amount().stream())
        .forEach(it -> sums.merge(it.currency().getCurrencyCode(), it.value(), BigDecimal::add));
    return sums.entrySet().stream().map(sum -> Amount.of(sum.getValue(), sum.getKey())).toList();
  }

  @Override
  public boolean isPossiblyLost() {
    return has(State.UNANSWERED) && !isKnownToTheBank;
  }

  @Override
  public String nextStep() {
    if (has(State.UPLOADING)) {
      return "Wait for the upload to end.";
    } else if (isPossiblyLost()) {
      return "Ask the provider whether it has this file. If so, its statuses settle the members. If it never arrived, rule the file out.";
    } else if (has(State.UNANSWERED) || has(State.WAITING)) {
      return "The provider has this file. Report its statuses. After a lost response, also report the file as accepted, or its declines have no timeout. Ask the provider about any member that then needs a decision.";
    }
    return "None. Every member of this file is settled.";
  }

  private boolean has(State state) {
    return members.stream().anyMatch(each -> each.state() == state);
  }

  @Override
  public String toString() {
    return "FileView[" + id + ", " + members.size() + " members]";
  }
}
