package dev.handofffence.stripe;

import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import java.util.Map;

/**
 * What a job asks of Stripe. Each kind has a type of Stripe object, and a prefix for the metadata
 * entries in which that object names its job.
 */
enum Kind {
  PAYMENT("payment_intent", "fence_"),

  /** Reserves an amount on a card, to be captured later. */
  HOLD("payment_intent", "fence_"),
  /** Has its own metadata, because the PaymentIntent also belongs to the job of its hold. */
  CAPTURE("payment_intent", "fence_capture_"),
  /**
   * Stripe takes no metadata with a cancellation, so no event names its job. The prefix is never
   * sent. It is distinct only so that the metadata of another job on the same PaymentIntent does
   * not match.
   */
  CANCELLATION("payment_intent", "fence_cancellation_"),
  REFUND("refund", "fence_");

  /** The type of the Stripe object that has the outcome. */
  final String object;

  // The names of the metadata entries by which lookups and events identify a job.
  final String providerKey;
  final String contract;
  final String scope;

  Kind(String object, String prefix) {
    this.object = object;
    this.providerKey = prefix + "provider_key";
    this.contract = prefix + "contract";
    this.scope = prefix + "scope";
  }

  /** Whether a success moves money, and so gets a row in Stripe's balance report. */
  boolean hasBalanceRows() {
    return this != HOLD && this != CANCELLATION;
  }

  Map<String, String> metadataOf(WorkContract<?, ?> contract, Work<?, ?> work) {
    return Map.of(
        providerKey,
        work.providerKey().toString(),
        this.contract,
        contract.name(),
        scope,
        work.scope());
  }
}
