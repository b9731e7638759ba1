package dev.handofffence.stripe;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import com.stripe.model.PaymentIntent;
import com.stripe.model.Refund;
import com.stripe.model.StripeError;
import dev.handofffence.Evidence;
import dev.handofffence.Work;
import dev.handofffence.WorkExit;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A PaymentIntent or refund. Responses, lookups and events all take its outcome from here.
 *
 * @param failure Stripe's reason if the operation has failed
 */
record Operation(String id, String status, @Nullable String failure, Map<String, String> metadata) {

  static final String PROVIDER_KEY = "fence_provider_key";
  static final String CONTRACT = "fence_contract";
  static final String SCOPE = "fence_scope";

  /** A new and a failed PaymentIntent both have this status. Only a failed one has an error. */
  static final String NEEDS_METHOD = "requires_payment_method";

  Operation {
    requireNonNull(id, "Stripe's object has no ID");
    requireNonNull(status, "Stripe's object has no status");
  }

  static Operation of(PaymentIntent payment) {
    StripeError error = payment.getLastPaymentError();
    return new Operation(
        payment.getId(),
        payment.getStatus(),
        error == null ? null : requireNonNullElse(error.getCode(), "payment_failed"),
        requireNonNullElse(payment.getMetadata(), Map.of()));
  }

  static Operation of(Refund refund) {
    return new Operation(
        refund.getId(),
        refund.getStatus(),
        refund.getFailureReason(),
        requireNonNullElse(refund.getMetadata(), Map.of()));
  }

  /** Returns the metadata by which lookups and events identify a job. */
  static Map<String, String> metadataOf(String contract, Work<?, ?> work) {
    return Map.of(
        PROVIDER_KEY, work.providerKey().toString(), CONTRACT, contract, SCOPE, work.scope());
  }

  boolean belongsTo(Work<?, ?> work) {
    return work.providerKey().toString().equals(metadata.get(PROVIDER_KEY));
  }

  Evidence<String> evidence() {
    return switch (status) {
      case "succeeded" -> Evidence.applied(id).withReference(id);
      case "canceled" -> Evidence.rejected(status);
      case "failed" -> Evidence.rejected(requireNonNullElse(failure, status));
      case NEEDS_METHOD -> failure == null ? Evidence.unknown() : Evidence.rejected(failure);
      default -> Evidence.unknown();
    };
  }

  WorkExit<String> exit() {
    Evidence<String> evidence = evidence();
    if (evidence.isApplied()) {
      return WorkExit.succeeded(id, id);
    }
    return evidence
        .rejectionCode()
        .map(code -> WorkExit.<String>rejected(code, id))
        .orElseGet(() -> WorkExit.pending(id, timeToWait()));
  }

  /** A bank debit takes up to 14 days, and a card authorization lasts about 7. */
  private Duration timeToWait() {
    return Duration.ofDays(
        switch (status) {
          case "processing" -> 14;
          case "requires_capture" -> 7;
          default -> 1;
        });
  }
}
