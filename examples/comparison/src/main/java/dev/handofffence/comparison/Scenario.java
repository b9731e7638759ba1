package dev.handofffence.comparison;

import java.time.Duration;
import java.util.Locale;

/**
 * Describes a fault to inject into a payment's first attempt. A scenario can also include a {@link
 * Change}, which is an event that occurs during the fault, such as the revocation of an
 * authorization.
 *
 * @param fault what happens to the attempt
 * @param point where it happens
 * @param change what happens in the meantime
 * @param honorsKeys whether the provider honors idempotency keys
 */
public record Scenario(Fault fault, Point point, Change change, boolean honorsKeys) {

  static final Scenario UNDISTURBED = of(Fault.STALL, Point.BEFORE_CHECK);

  /** What happens to an attempt. */
  public enum Fault {
    /**
     * The attempt pauses briefly while the scenario's {@link Change} is committed. The worker keeps
     * its lease.
     */
    STALL,
    /** A stall that outlasts {@link Library#SEND_LIMIT}, but not the lease. */
    LONG_STALL,
    /** The provider responds with HTTP 503, which means that it has not charged. */
    OUTAGE,
    /** The request to the provider fails with HTTP 504. */
    TIMEOUT,
    /** A timeout at a provider whose lookup lags by {@link Library#STATED_LAG}. */
    LAG,
    /**
     * Like {@link #LAG}, but the lookup lags by at least three leases, which is longer than stated.
     */
    LONG_LAG,
    /**
     * The worker process is stopped with SIGSTOP. It is resumed after another worker has processed
     * the job, or has waited four lease durations for the frozen one.
     */
    FREEZE,
    /** A freeze during which the worker also loses its database connections. */
    DISCONNECT,
    /** The worker process is killed with SIGKILL. */
    KILL;

    boolean stopsProcess() {
      return this == FREEZE || this == DISCONNECT || this == KILL;
    }

    boolean failsRequest() {
      return this == OUTAGE || this == TIMEOUT || lags();
    }

    boolean lags() {
      return !lag().isZero();
    }

    /** Returns how long a charge is missing from the provider's lookup. */
    Duration lag() {
      return switch (this) {
        case LAG -> Library.STATED_LAG;
        case LONG_LAG -> Library.LEASE.multipliedBy(3);
        default -> Duration.ZERO;
      };
    }
  }

  /** The points of an attempt at which a fault can be injected, in execution order. */
  public enum Point {
    /** Before the transaction that checks the payment's authorization. */
    BEFORE_CHECK,
    /** After the transaction that checks the authorization has committed. */
    AFTER_CHECK,
    /** Inside the provider's client, before it has connected and made its last check. */
    IN_CONNECT,
    /** Between the client's last check and its write of the request body. */
    BEFORE_WRITE,
    /** The provider has received the request, but has not charged. */
    AT_PROVIDER,
    /** The provider has charged; the worker has not seen the response. */
    AFTER_SEND
  }

  /** What happens during a fault. */
  public enum Change {
    NONE,
    /** The customer revokes the authorization for the payment. */
    CUSTOMER_REVOKES,
    TENANT_DISABLED,
    /** The application cancels the job through its library. */
    CANCELED,
    /** No worker runs for 25 hours, and the provider forgets its idempotency keys. */
    KEY_EXPIRES,
    /**
     * The database fails over to a standby that has replicated the job but not its first attempt.
     */
    FAILOVER;

    /**
     * Whether the change affects every payment and therefore needs a separate call of {@link
     * Harness#run}.
     */
    boolean isGlobal() {
      return this == KEY_EXPIRES || this == FAILOVER;
    }
  }

  static Scenario of(Fault fault, Point point) {
    return new Scenario(fault, point, Change.NONE, false);
  }

  Scenario with(Change newChange) {
    return new Scenario(fault, point, newChange, honorsKeys);
  }

  Scenario withKeys(boolean honored) {
    return new Scenario(fault, point, change, honored);
  }

  String label() {
    String label = fault + " " + point + (change == Change.NONE ? "" : ", " + change);
    return label.replace('_', ' ').toLowerCase(Locale.ROOT);
  }
}
