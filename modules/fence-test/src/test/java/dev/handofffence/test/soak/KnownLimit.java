package dev.handofffence.test.soak;

/**
 * The cases in which a false {@code ruledOut} or a failover that loses commits can cause a second
 * charge or a wrong effect. They are documented in docs/guarantees.md and
 * docs/operations/high-availability.md, so the oracle tolerates and counts them.
 */
enum KnownLimit {
  /**
   * The reconciler answered {@code ruledOut} for a request that took longer than the declared delay
   * to become visible.
   */
  FALSE_RULED_OUT,

  /**
   * A failover lost the record of an attempt, and a lookup missed its request, which took longer
   * than the declared delay to become visible.
   */
  SLOW_LOST_REQUEST,

  /**
   * A failover lost an attempt together with every sign of the release that made it, and a release
   * with another endpoint then took over the job.
   */
  LOST_RELEASE
}
