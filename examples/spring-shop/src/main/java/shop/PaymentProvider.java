package shop;

import java.io.IOException;
import java.util.UUID;

/** A payment provider that deduplicates charges by idempotency key. */
@FunctionalInterface
interface PaymentProvider {

  /**
   * Charges a card.
   *
   * @return the provider's reference
   * @throws CardDeclined if the card was not charged
   * @throws IOException if the request failed and its outcome is ambiguous
   */
  String charge(UUID key, Charge charge) throws CardDeclined, IOException, InterruptedException;
}
