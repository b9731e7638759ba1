package dev.handofffence.stripe;

import com.stripe.StripeClient;
import com.stripe.exception.StripeException;
import java.util.Map;

/**
 * A Stripe account in which no real money can move.
 *
 * @param client calls Stripe without the library, to prepare a test and to read Stripe's records
 */
record Sandbox(StripeClient client, StripeAccount account) {

  static final String KEY = "STRIPE_TEST_KEY";
  static final String EMULATOR = "STRIPE_EMULATOR_URL";

  /**
   * Sends no request unless the key has the prefix of a test key (https://docs.stripe.com/keys). No
   * message repeats the value of a variable, because either could hold a live key by mistake.
   */
  static Sandbox connect(Map<String, String> environment) {
    String key = environment.getOrDefault(KEY, "");
    String emulator = environment.get(EMULATOR);
    if (!key.matches("(sk|rk|rkcs)_test_[A-Za-z0-9]+")) {
      throw new IllegalArgumentException(
          KEY
              + " must be a test key, which starts with sk_test_, rk_test_ or rkcs_test_. Nothing was sent.");
    } else if (emulator != null && !emulator.matches("http://(localhost|127\\.0\\.0\\.1):\\d+")) {
      throw new IllegalArgumentException(
          EMULATOR + " must have the form http://localhost:PORT. Nothing was sent.");
    }
    String url = emulator == null ? "https://api.stripe.com" : emulator;
    StripeClient client = StripeClient.builder().setApiKey(key).setApiBase(url).build();
    try {
      String id = client.v1().accounts().retrieveCurrent().getId();
      return new Sandbox(client, StripeAccount.of(id, key).url(url));
    } catch (StripeException e) { // not kept as the cause, because its message can quote the key
      throw new IllegalStateException(
          "Cannot read the key's account from %s/v1/account: %s, HTTP status %s"
              .formatted(url, e.getClass().getSimpleName(), e.getStatusCode()));
    }
  }
}
