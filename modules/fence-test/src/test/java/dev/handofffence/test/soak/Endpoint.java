package dev.handofffence.test.soak;

import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;

import dev.handofffence.ProviderSafety;
import java.time.Duration;

/**
 * The API that a release of the application calls, and how that API treats a repeated request.
 *
 * @param provider the provider's name
 * @param account the merchant's account at the provider
 * @param window how long the provider remembers a key; zero unless the requests are keyed
 */
record Endpoint(String provider, String account, ProviderSafety safety, Duration window) {

  static Endpoint of(ProviderSafety safety) {
    Duration window = safety == PROVIDER_KEYED ? Duration.ofHours(24) : Duration.ZERO;
    return new Endpoint("first", "main", safety, window);
  }

  Endpoint at(String otherProvider, String otherAccount) {
    return new Endpoint(otherProvider, otherAccount, safety, window);
  }

  Endpoint withWindow(Duration otherWindow) {
    return new Endpoint(provider, account, safety, otherWindow);
  }

  /** Returns whether both endpoints see the same operations. */
  boolean sharesRecordsWith(Endpoint other) {
    return provider.equals(other.provider) && account.equals(other.account);
  }

  @Override
  public String toString() {
    return provider + "/" + account + " " + safety + (window.isZero() ? "" : " " + window);
  }
}
