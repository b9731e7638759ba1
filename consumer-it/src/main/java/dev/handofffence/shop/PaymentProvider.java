package dev.handofffence.shop;

import java.io.IOException;
import java.util.UUID;

/** The HTTP client of a payment provider that supports idempotency keys. */
@FunctionalInterface
interface PaymentProvider {

  /**
   * Charges a card.
   *
   * @return the provider's reference
   * @throws CardDeclined if nothing was charged
   * @throws IOException if the outcome is unknown
   */
  String charge(UUID key, Charge charge) throws CardDeclined, IOException;
}
