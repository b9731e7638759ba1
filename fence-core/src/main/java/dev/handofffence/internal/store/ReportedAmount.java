package dev.handofffence.internal.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.handofffence.Amount;
import dev.handofffence.FenceException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Stores the amount that a settlement report has booked, for its conflict. It is application data.
 * A job's note has the {@linkplain Place#ofLabel place} of the job's own amount, and an unmatched
 * fact that of its result.
 */
public final class ReportedAmount {

  /** The result format of an unmatched fact that has an amount. A view has it too. */
  public static final String FORMAT = "(amount)";

  private ReportedAmount() {}

  public static byte[] seal(StoreCipher cipher, Place place, Amount amount) {
    String text = amount.currency().getCurrencyCode() + " " + amount.value().toPlainString();
    return cipher.seal(place, text.getBytes(UTF_8));
  }

  /** Returns empty if no amount is stored, or if the cipher lacks its key. */
  public static Optional<Amount> open(StoreCipher cipher, Place place, byte @Nullable [] stored) {
    try {
      return Optional.ofNullable(stored)
          .map(bytes -> AmountLabel.parse(new String(cipher.openAny(place, bytes), UTF_8)));
    } catch (FenceException _) {
      return Optional.empty();
    }
  }
}
