package shop;

import com.stripe.exception.IdempotencyException;
import com.stripe.exception.StripeException;
import com.stripe.model.PaymentIntent;
import com.stripe.model.StripeError;
import dev.handofffence.Evidence;
import dev.handofffence.WorkExit;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * Maps Stripe's responses to a {@link WorkExit} for executors, or to {@link Evidence} for webhooks
 * and reconcilers. The mapping is explained in docs/stripe.md.
 */
final class StripeOutcomes {

  private StripeOutcomes() {}

  static WorkExit<String> ofPayment(PaymentIntent payment) {
    return switch (payment.getStatus()) {
      case "succeeded" -> WorkExit.succeeded(payment.getId(), payment.getId());
      case "processing" -> WorkExit.pending(payment.getId(), Duration.ofDays(14));
      case "canceled", "requires_payment_method" ->
          WorkExit.rejected(payment.getStatus(), payment.getId());
      default -> WorkExit.reconcile(payment.getStatus());
    };
  }

  static WorkExit<String> ofError(StripeException e) {
    int status = Objects.requireNonNullElse(e.getStatusCode(), 0);
    String code =
        Objects.requireNonNullElse(e.getCode(), status == 0 ? "no_response" : "http_" + status);
    if (e instanceof IdempotencyException) {
      return WorkExit.reconcile("idempotency_error");
    }
    return switch (status) {
      case 400, 404 -> WorkExit.failedWithoutEffect(code);
      case 401, 403 -> WorkExit.retryBeforeEffect(code);
      case 402 -> declined(code, e);
      case 429 -> WorkExit.throttled(code, retryAfter(e));
      default -> isReplay(e) ? WorkExit.reconcile(code) : WorkExit.ambiguous(code);
    };
  }

  private static WorkExit<String> declined(String code, StripeException e) {
    return Optional.ofNullable(e.getStripeError())
        .map(StripeError::getPaymentIntent)
        .map(payment -> WorkExit.<String>rejected(code, payment.getId()))
        .orElseGet(() -> WorkExit.rejected(code));
  }

  /** Returns the provider key of the job that created a payment, or empty if no job did. */
  static Optional<UUID> providerKey(PaymentIntent payment) {
    try {
      return Optional.ofNullable(payment.getMetadata().get("provider_key")).map(UUID::fromString);
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  static Evidence<String> evidence(PaymentIntent payment) {
    StripeError error = payment.getLastPaymentError();
    return switch (payment.getStatus()) {
      case "succeeded" -> Evidence.applied(payment.getId()).withReference(payment.getId());
      case "canceled" -> Evidence.rejected("canceled");
      // Both new and failed payments have this status. Only a failed payment has an error.
      case "requires_payment_method" ->
          error == null
              ? Evidence.unknown()
              : Evidence.rejected(Objects.requireNonNullElse(error.getCode(), "payment_failed"));
      default -> Evidence.unknown();
    };
  }

  /**
   * Returns whether Stripe replayed the response that it had stored for the idempotency key. If so,
   * every retry would get the same error.
   */
  private static boolean isReplay(StripeException e) {
    return header(e, "Idempotent-Replayed").equals("true");
  }

  private static Duration retryAfter(StripeException e) {
    String seconds = header(e, "Retry-After");
    return Duration.ofSeconds(seconds.matches("\\d{1,9}") ? Long.parseLong(seconds) : 2);
  }

  private static String header(StripeException e, String name) {
    return Optional.ofNullable(e.getStripeError())
        .map(StripeError::getLastResponse)
        .flatMap(response -> response.headers().firstValue(name))
        .orElse("");
  }
}
