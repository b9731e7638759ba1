package shop;

import java.io.IOException;
import java.util.UUID;

/** A payment provider that charges once for each key. */
@FunctionalInterface
interface PaymentProvider {

  /**
   * Charges a card.
   *
   * @return the provider's reference
   * @throws CardDeclined if nothing was charged
   * @throws IOException if the answer was lost: nothing is known then
   */
  String charge(UUID key, Charge charge) throws CardDeclined, IOException, InterruptedException;
}
