package dev.handofffence.internal.store;

import dev.handofffence.Amount;
import java.math.BigDecimal;
import java.util.UUID;

/**
 * The stored form of a job's amount. It is persisted, so it must not change.
 *
 * <p>The amount is a row of the table {@code label}, such as {@code EUR 19.99 #52e8a06c3f97}. Every
 * version of the library therefore encrypts it, rotates its key and erases it. An earlier version
 * would skip a column that it does not know, and report that the old key is no longer needed.
 */
public final class AmountLabel {

  /** No application can use this name, because of its parentheses. */
  public static final String NAME = "(amount)";

  private AmountLabel() {}

  /**
   * Returns the label's value. An encrypted label also has a keyed digest of its value, so the end
   * of the job's ID is appended. The digests would otherwise show which jobs have equal amounts.
   */
  public static String format(Amount amount, UUID workId) {
    String id = workId.toString();
    return amount.currency().getCurrencyCode()
        + " "
        + amount.value().toPlainString()
        + " #"
        + id.substring(id.lastIndexOf('-') + 1);
  }

  public static Amount parse(String value) {
    String[] parts = value.split(" ", -1);
    return Amount.of(new BigDecimal(parts[1]), parts[0]);
  }
}
