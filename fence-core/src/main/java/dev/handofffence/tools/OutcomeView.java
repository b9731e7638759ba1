package dev.handofffence.tools;

import dev.handofffence.Provisional;
import dev.handofffence.operator.WorkView;
import java.time.Instant;
import java.util.Optional;

/**
 * What one source has reported about a job's requests (protocol section 5). Reports can arrive out
 * of order and contradict each other, so only {@link WorkView#effect} says what follows from them.
 *
 * <p>Immutable, and compared by value.
 */
@Provisional
public interface OutcomeView {
  /** {@return when the report arrived, by the database clock} */
  Instant recordedAt();

  /** {@return what was reported} */
  Kind kind();

  /** {@return who reported it} */
  Source source();

  /**
   * {@return the {@linkplain PermitView#leaseGeneration lease generation} of the attempt that
   * reported it; zero for other sources}
   */
  int leaseGeneration();

  /** {@return the provider's ID of the operation, if the report names one} */
  Optional<String> reference();

  /** {@return the reason for a rejection or a reversal, such as {@code insufficient_funds}} */
  Optional<String> code();

  /** What a report says. */
  @Provisional
  enum Kind {
    /** The provider has started an operation, and will report its outcome later. */
    ACCEPTED,
    /** The operation had its effect. */
    APPLIED,
    /** The provider rejected the operation. */
    REJECTED,
    /** The provider has taken the operation back permanently. */
    REVERSED,
    /** The requests so far have had no effect, and cannot have one. */
    RULED_OUT
  }

  /** Where a report comes from. */
  @Provisional
  enum Source {
    /** The response to an attempt's request. */
    WORKER,
    /** A call of {@code reportOutcome}, usually for a webhook. */
    APPLICATION,
    /** A lookup at the provider. */
    RECONCILER,
    /** A line of the provider's settlement report. */
    SETTLEMENT,
    /** An operator's resolution or correction. */
    OPERATOR
  }
}
