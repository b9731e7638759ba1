package dev.handofffence.test;

import dev.handofffence.Provisional;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A local HTTP server for tests, with the part of Stripe's API that {@code fence-stripe} uses. Like
 * Stripe, it replays the first response for an idempotency key. It accepts any API key, and is in
 * test mode. IDs are {@code pi_1}, {@code pi_2}, {@code re_1} and so on. It needs Gson, which
 * {@code fence-stripe} includes. Thread-safe.
 *
 * <p>It knows these payment methods from https://docs.stripe.com/testing:
 *
 * <ul>
 *   <li>{@code pm_card_visa}, {@code pm_card_mastercard} and {@code pm_card_amex} succeed.
 *   <li>{@code pm_card_chargeDeclined}, {@code pm_card_chargeDeclinedInsufficientFunds}, {@code
 *       pm_card_chargeDeclinedStolenCard}, {@code pm_card_chargeCustomerFail} and {@code
 *       pm_card_radarBlock} are declined.
 *   <li>{@code pm_card_authenticationRequired} waits for the customer.
 *   <li>{@code pm_usBankAccount_success} stays {@code processing}.
 * </ul>
 *
 * <p>It refuses an amount below 50, which is Stripe's minimum for US dollars. <b>It answers any
 * payment method, parameter or path that it does not model with HTTP 400 and the code {@code
 * not_modeled}.</b>
 */
@Provisional
public sealed interface FakeStripe extends AutoCloseable permits DefaultFakeStripe {

  /** The ID of this server's account. */
  String ACCOUNT = "acct_fake";

  /**
   * Starts a server on a free port of the loopback address.
   *
   * @return the running server
   * @throws UncheckedIOException if no port can be opened
   */
  static FakeStripe start() {
    return DefaultFakeStripe.start();
  }

  /** {@return the address to pass to {@code StripeAccount.url}} */
  String url();

  /** {@return the signing secret of this server's events, which is new for each server} */
  String webhookSecret();

  /** {@return the PaymentIntents, oldest first, including those that failed} */
  List<Created> payments();

  /** {@return the refunds, oldest first} */
  List<Created> refunds();

  /** {@return the number of complete POST requests, including repeated and failed ones} */
  int requests();

  /**
   * Gives a status to the next payment or refund that is created, or payment that is captured.
   *
   * @param status one of Stripe's statuses, such as {@code pending} for a refund
   */
  void nextStatus(String status);

  /**
   * Answers the next POST request with an error, without processing it or storing the response.
   * Repeated calls apply to successive requests.
   *
   * @param status the HTTP status
   * @param type Stripe's error type, such as {@code api_error}
   * @param code Stripe's error code, or null
   */
  void failNext(int status, String type, @Nullable String code);

  /**
   * Like {@link #failNext}, with any response.
   *
   * @param status the HTTP status
   * @param body the response body
   * @param headers the response headers
   */
  void respondNext(int status, String body, Map<String, String> headers);

  /** Processes the next new request, but returns HTTP 500 for it and for its repetitions. */
  void failNextAfterProcessing();

  /**
   * Starts or ends an incident in which Stripe <a
   * href="https://docs.stripe.com/error-low-level#server-errors">stores HTTP 500</a> as the
   * response for an idempotency key. An affected request has no effect. Its repetitions get the
   * same error even after the incident, until you call {@link #forgetKeys}.
   *
   * @param affects tests the form parameters of each new POST request, such as {@code customer}.
   *     Pass {@code params -> false} to end the incident.
   */
  void storeServerErrors(Predicate<Map<String, String>> affects);

  /** Handles the next POST request, but closes the connection instead of responding. */
  void dropNextResponse();

  /**
   * Starts or ends an outage.
   *
   * @param isDown true to answer every request with HTTP 503, except the one by which an adapter
   *     verifies its account
   */
  void setDown(boolean isDown);

  /**
   * Makes the search lag behind, or catch up. Lists are always up to date.
   *
   * @param isBehind true to make every search find nothing
   */
  void setSearchBehind(boolean isBehind);

  /** Forgets all idempotency keys, as Stripe may after 24 hours. */
  void forgetKeys();

  /** Forgets all payments, refunds, keys and planned faults. */
  void reset();

  /**
   * Sets the status of a payment or refund. Post the returned event to your webhook endpoint.
   *
   * @param id the ID of the payment or refund
   * @param status for example {@code succeeded}; a payment fails with {@code
   *     requires_payment_method}, and a refund with {@code failed}. Pass the current status to get
   *     its event.
   * @return the signed event
   * @throws IllegalArgumentException if the ID is unknown, or the current status is final. A
   *     payment cannot fail after its success; use {@link #dispute}. A refund can still become
   *     {@code failed} or {@code canceled}.
   */
  Event update(String id, String status);

  /**
   * Declines an attempt to pay, such as one that the customer makes after authenticating.
   *
   * @param id the ID of the payment
   * @param declineCode for example {@code insufficient_funds}
   * @return the signed event
   * @throws IllegalArgumentException if the ID is unknown, or the payment's status is final
   */
  Event decline(String id, String declineCode);

  /**
   * Takes back a payment with a lost dispute: a chargeback, or the return of a bank debit. As at
   * Stripe, the payment stays {@code succeeded}.
   *
   * <p>The return of a debit also <a
   * href="https://docs.stripe.com/payments/ach-direct-debit/accept-a-payment#resolving-disputes">revokes
   * its mandate</a>. That customer's later debits are refused with HTTP 400 and stay in {@code
   * requires_confirmation}, until one of them has {@code mandate_data}.
   *
   * @param id the ID of the payment
   * @param reason for example {@code insufficient_funds}
   * @return the signed event
   * @throws IllegalArgumentException unless the payment has succeeded
   */
  Event dispute(String id, String reason);

  /**
   * Signs any event with the {@link #webhookSecret}.
   *
   * @param body the event's JSON
   * @param time the time of the delivery
   * @return the signed event
   */
  Event sign(String body, Instant time);

  /** Stops the server. */
  @Override
  void close();

  /**
   * A payment or refund.
   *
   * <p>Immutable, and compared by value.
   */
  @Provisional
  interface Created {
    /** {@return Stripe's ID} */
    String id();

    /** {@return Stripe's status} */
    String status();

    /** {@return the amount, in the currency's smallest unit} */
    long amount();

    /** {@return the form parameters of the request, such as {@code customer}} */
    Map<String, String> params();
  }

  /**
   * A webhook delivery.
   *
   * <p>Immutable, and compared by value.
   */
  @Provisional
  interface Event {
    /** {@return the request body, in JSON} */
    String body();

    /** {@return the {@code Stripe-Signature} header} */
    String signature();
  }
}
