package dev.handofffence.test.soak;

/**
 * The cases in which a failover that loses commits can cause a second charge or a wrong final
 * state. They are documented in docs/high-availability.md, so the soak test tolerates them.
 */
enum KnownLimit {
  /**
   * A {@code MANUAL_RESOLUTION} job charged the customer. A failover then lost the job, and the
   * application enqueued it again.
   */
  LOST_MANUAL_ENQUEUE,
  /**
   * A keyed job without a reconciler charged the customer, and a failover then lost the job. The
   * application enqueued the job again, and the library allowed attempts for half the idempotency
   * window from that moment. The provider could forget the provider key during that time, because
   * the original charge was already more than half a window old.
   */
  OLD_KEY_WITHOUT_RECONCILER,
  /**
   * An operator retried a failed job, which then charged the customer. A failover lost both the
   * retry command and the attempt, so the job appears failed again.
   */
  LOST_RETRY
}
