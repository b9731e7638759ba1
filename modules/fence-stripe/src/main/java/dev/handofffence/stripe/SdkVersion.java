package dev.handofffence.stripe;

import com.stripe.Stripe;

/**
 * Refuses a version of stripe-java that is too old, at startup. It would otherwise fail after a
 * handoff, and leave the job ambiguous.
 */
final class SdkVersion {

  private static final int OLDEST_MAJOR = 30;

  private SdkVersion() {}

  static void check() {
    try {
      // Use reflection, because the compiler would inline the constant of the version that this
      // module is built with.
      check(String.valueOf(Stripe.class.getField("VERSION").get(null)));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("Cannot read the version of stripe-java", e);
    }
  }

  static void check(String version) {
    String major = version.split("\\.", 2)[0];
    if (!major.matches("\\d{1,4}") || Integer.parseInt(major) < OLDEST_MAJOR) {
      throw DefaultStripeAccount.invalid(
          "fence-stripe needs stripe-java %d or newer, but the class path has %s; upgrade it"
              .formatted(OLDEST_MAJOR, version));
    }
  }
}
