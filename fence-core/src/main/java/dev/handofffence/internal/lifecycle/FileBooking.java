package dev.handofffence.internal.lifecycle;

import dev.handofffence.Amount;
import java.math.BigDecimal;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides which members one debit for a whole file has paid (protocol section 5). Only the sum can
 * show that, so it must be exactly that of all members, or of those that were not declined.
 */
public final class FileBooking {
  private final String reference;
  private final Amount sum;
  private final int size;
  private final Map<UUID, BigDecimal> amounts = new HashMap<>();
  private final Set<UUID> declined = new HashSet<>();

  /**
   * Creates a booking without members.
   *
   * @param size how many members the file has
   */
  public FileBooking(String reference, Amount sum, int size) {
    this.reference = reference;
    this.sum = sum;
    this.size = size;
  }

  /** Adds a member. No sum fits a file with a member that has no amount in its currency. */
  public void add(Member member, @Nullable Amount amount) {
    if (amount != null && amount.currency().equals(sum.currency())) {
      amounts.put(member.job().id(), amount.value().abs());
    }
    if (member.isDeclined()) {
      declined.add(member.job().id());
    }
  }

  public boolean fits() {
    return isSumWithout(declined) || isSumWithout(Set.of());
  }

  /** Returns what the booking means for each member, once all have been added. */
  public Function<Member, Cause> causes() {
    if (!fits()) {
      return member -> member.mayBeBooked(reference);
    }
    Set<UUID> unpaid = isSumWithout(declined) ? declined : Set.of();
    return member ->
        unpaid.contains(member.job().id())
            ? new Cause.Statuses(List.of(), null)
            : member.booked(reference);
  }

  private boolean isSumWithout(Set<UUID> unpaid) {
    BigDecimal total =
        amounts.entrySet().stream()
            .filter(each -> !unpaid.contains(each.getKey()))
            .map(Map.Entry::getValue)
            .reduce(BigDecimal.ZERO, BigDecimal::add);
    return amounts.size() == size && total.compareTo(sum.value().abs()) == 0;
  }
}
