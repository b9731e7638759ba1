package dev.handofffence.stripe;

import static java.util.Objects.requireNonNull;

import com.stripe.param.PaymentIntentCaptureParams;
import com.stripe.param.PaymentIntentCreateParams;
import com.stripe.param.RefundCreateParams;
import dev.handofffence.Problem;
import dev.handofffence.Provider;
import dev.handofffence.ProviderAdapter;
import dev.handofffence.Provisional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Creates the adapters of Stripe jobs, for one {@link StripeAccount} or for {@linkplain #perScope
 * an account per scope}. Thread-safe.
 *
 * <p>An adapter sends one request per attempt, with the provider key as its idempotency key and,
 * except in a cancellation, as metadata. It runs the {@link dev.handofffence.SendCheck} before it
 * writes the request, maps Stripe's response to an exit, and includes a reconciler. The job's
 * result and reference are the ID of the PaymentIntent or refund. Create its contract with {@link
 * StripeAccount#contract}, and report Stripe's events with {@link StripeWebhook}.
 *
 * <p>Take every parameter from the payload, because each attempt must send the same ones.
 */
@Provisional
public sealed interface StripeAdapters permits StripeAccount, DefaultStripeAdapters {

  /**
   * Chooses the account by the job's scope. Each account needs a {@link StripeWebhook} of its own.
   * Give the contracts a provider with {@link Provider#accountPerScope}, so that one account's rate
   * limit does not delay the others.
   *
   * @param accounts returns a scope's account, or null if it has none and its jobs must wait. It is
   *     called for every job and event, and must not block.
   * @return the source of adapters
   */
  static StripeAdapters perScope(Function<String, @Nullable StripeAccount> accounts) {
    return new AccountsPerScope(requireNonNull(accounts, "accounts"));
  }

  /**
   * Returns an adapter that creates and confirms a PaymentIntent. It sets {@code confirm}, and
   * {@code off_session}, which must not be false. A declined job has Stripe's {@code decline_code}
   * as its code. If the bank asks for authentication, the job is pending until the PaymentIntent
   * succeeds or is canceled.
   *
   * @param <P> the payload type
   * @param params returns a new builder with the amount, currency, customer and payment method.
   *     Concurrent jobs must not share a builder, so the function is called twice for each request,
   *     and nothing is sent if it returns the same one ({@link Problem#INVALID_REQUEST}). Without a
   *     customer, the reconciler has only Stripe's search, which can lag by an hour. For manual
   *     capture, use {@link #hold}.
   * @return the adapter
   */
  <P> ProviderAdapter<P, String> payment(Function<P, PaymentIntentCreateParams.Builder> params);

  /**
   * Like {@link #payment}, with manual capture, which Stripe calls a hold. The effect is that the
   * bank has reserved the amount. It stays {@code YES} when the hold is captured, is released or
   * expires.
   *
   * @param <P> the payload type
   * @param params as for {@link #payment}
   * @return the adapter
   */
  <P> ProviderAdapter<P, String> hold(Function<P, PaymentIntentCreateParams.Builder> params);

  /**
   * Returns an adapter that captures the whole amount of a hold. The job fails if the hold has
   * expired or was released.
   *
   * <p>If anyone else has captured the hold, the job fails with the code {@code already_paid}. Its
   * effect is {@code NO}, because the other capture may have taken a different amount. The customer
   * has paid, however, so check the code before you ask for another payment.
   *
   * @param <P> the payload type
   * @param paymentIntent returns the ID of the PaymentIntent
   * @return the adapter
   */
  <P> ProviderAdapter<P, String> capture(Function<P, String> paymentIntent);

  /**
   * Like {@link #capture(Function)}, with parameters such as a smaller amount.
   *
   * @param <P> the payload type
   * @param paymentIntent returns the ID of the PaymentIntent
   * @param params returns a new builder. It must not set {@code final_capture} to false, because
   *     capturing a hold in several parts is not supported.
   * @return the adapter
   */
  <P> ProviderAdapter<P, String> capture(
      Function<P, String> paymentIntent, Function<P, PaymentIntentCaptureParams.Builder> params);

  /**
   * Returns an adapter that cancels a PaymentIntent, to release a hold or to stop waiting for a
   * customer. The job also succeeds if the PaymentIntent was already canceled. It fails with the
   * code {@code already_paid} if the payment has succeeded.
   *
   * @param <P> the payload type
   * @param paymentIntent returns the ID of the PaymentIntent
   * @return the adapter
   */
  <P> ProviderAdapter<P, String> cancellation(Function<P, String> paymentIntent);

  /**
   * Returns an adapter that creates a refund. If Stripe later needs new bank details from the
   * customer, the refund goes back to {@code requires_action}. Its effect stays {@code YES} unless
   * it then fails.
   *
   * @param <P> the payload type
   * @param params returns a new builder with the PaymentIntent or charge, and an amount for a
   *     partial refund
   * @return the adapter
   */
  <P> ProviderAdapter<P, String> refund(Function<P, RefundCreateParams.Builder> params);
}
