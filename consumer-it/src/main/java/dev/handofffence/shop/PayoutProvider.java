package dev.handofffence.shop;

import java.io.IOException;
import java.util.UUID;

/** The client of a payout provider that supports idempotency keys. */
@FunctionalInterface
interface PayoutProvider {

  /**
   * Sends a payout and returns the provider's reference.
   *
   * @throws IOException if the outcome is unknown
   */
  String send(UUID idempotencyKey, Payout payout) throws IOException;
}
