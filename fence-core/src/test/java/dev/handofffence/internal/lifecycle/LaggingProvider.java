package dev.handofffence.internal.lifecycle;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * A provider whose search shows each payment only after an arbitrary time. It uses no library code.
 */
final class LaggingProvider {
  private static final Duration KEY_LIFETIME = Duration.ofHours(24);

  static final class Payment {
    final String id;
    final boolean isPaid;
    private final Instant keyExpiresAt;
    boolean isVisible;

    /** Whether a failover has lost the claim of the request that created the payment. */
    boolean wasRequestLost;

    private Payment(String id, boolean isPaid, Instant keyExpiresAt) {
      this.id = id;
      this.isPaid = isPaid;
      this.keyExpiresAt = keyExpiresAt;
    }

    @Override
    public String toString() {
      return id;
    }
  }

  final List<Payment> payments = new ArrayList<>();

  /** Returns the payment that has the request's key, or else a new one. */
  Payment receive(Instant now, boolean hasKey, boolean pays) {
    for (Payment known : payments) {
      if (hasKey && now.isBefore(known.keyExpiresAt)) {
        return known;
      }
    }
    String id = (pays ? "charge-" : "decline-") + payments.size();
    Payment payment = new Payment(id, pays, hasKey ? now.plus(KEY_LIFETIME) : Instant.MIN);
    payments.add(payment);
    return payment;
  }

  List<Payment> search() {
    return payments.stream().filter(each -> each.isVisible).toList();
  }

  List<Payment> charges() {
    return payments.stream().filter(each -> each.isPaid).toList();
  }
}
