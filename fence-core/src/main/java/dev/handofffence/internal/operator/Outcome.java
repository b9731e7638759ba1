package dev.handofffence.internal.operator;

import dev.handofffence.Evidence;
import dev.handofffence.internal.dispatch.AttemptOutcome;
import dev.handofffence.internal.dispatch.Claim;
import dev.handofffence.internal.dispatch.Exit;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An outcome that was reported by a webhook, a reconciler or a worker with a stale claim, rather
 * than by the attempt that currently owns the job.
 *
 * @param source who reported the outcome: {@code application} (for a webhook), {@code reconciler}
 *     or {@code worker}
 * @param claim the stale claim, if a worker is the source
 * @param reference the provider's ID of the operation, if known
 * @param timeout how long to wait for the final outcome if this one is pending; otherwise zero
 */
record Outcome(
    Kind kind,
    String source,
    @Nullable Claim claim,
    @Nullable String reference,
    @Nullable String code,
    @Nullable EncodedResult result,
    Duration timeout) {

  static final String WORKER = "worker";

  enum Kind {
    APPLIED,
    REJECTED,
    PENDING
  }

  /** Converts evidence that is either applied or rejected. */
  static Outcome of(
      String source,
      @Nullable String reference,
      Evidence<?> evidence,
      @Nullable EncodedResult result) {
    return new Outcome(
        evidence.isApplied() ? Kind.APPLIED : Kind.REJECTED,
        source,
        null,
        reference,
        evidence.rejectionCode().orElse(null),
        result,
        Duration.ZERO);
  }

  /**
   * Converts the outcome of an attempt that no longer owns its job. The attempt's exit must be
   * {@code succeeded} or {@code pending}.
   */
  static Outcome of(AttemptOutcome late) {
    return new Outcome(
        late.exit() == Exit.SUCCEEDED ? Kind.APPLIED : Kind.PENDING,
        WORKER,
        late.claim(),
        late.reference(),
        late.code(),
        EncodedResult.ofBytes(late.result()),
        Objects.requireNonNullElse(late.delay(), Duration.ZERO));
  }
}
