package dev.handofffence.comparison;

import java.util.Locale;

/**
 * Describes a fault to inject into a payment's first attempt. A scenario can also include a {@link
 * Change}, which is an event that occurs during the fault, such as the revocation of an
 * authorization.
 *
 * @param honorsKeys whether the provider honors idempotency keys
 */
record Scenario(Fault fault, Point point, Change change, boolean honorsKeys) {

  static final Scenario UNDISTURBED = of(Fault.STALL, Point.BEFORE_CHECK);

  enum Fault {
    /**
     * The attempt pauses briefly while the scenario's {@link Change} is committed. The worker keeps
     * its lease.
     */
    STALL,
    /** The request to the provider fails with HTTP 504. */
    TIMEOUT,
    /**
     * The worker process is stopped with SIGSTOP. It is resumed after another worker has processed
     * the job.
     */
    FREEZE,
    /** The worker process is killed with SIGKILL. */
    KILL;

    boolean stopsProcess() {
      return this == FREEZE || this == KILL;
    }
  }

  /** The points of an attempt at which a fault can be injected, in execution order. */
  enum Point {
    /** Before the transaction that checks the payment's authorization. */
    BEFORE_CHECK,
    /**
     * After the transaction that checks the authorization has committed. Some implementations of
     * the payment job check the lease once more after this point, using the worker's clock.
     */
    AFTER_CHECK,
    /** Inside the provider's client, before the request is sent. */
    IN_SEND,
    /** The provider has charged; the worker has not seen the response. */
    AFTER_SEND
  }

  enum Change {
    NONE,
    /** The customer revokes the authorization for the payment. */
    CUSTOMER_WITHDRAWS,
    TENANT_DISABLED,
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
