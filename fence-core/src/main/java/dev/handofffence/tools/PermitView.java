package dev.handofffence.tools;

import dev.handofffence.Provisional;
import dev.handofffence.operator.PermitState;
import java.time.Instant;
import java.util.Optional;

/**
 * The record of one attempt. It is called a permit, because it is written when a worker claims the
 * job, and allows that attempt to call the provider. Times use the database clock.
 *
 * <p>Immutable, and compared by value.
 */
@Provisional
public interface PermitView {
  /**
   * {@return the attempt number, starting at 1} Every claim of the job gets a number, even if it
   * does not count toward the retry limit.
   */
  int attempt();

  /**
   * {@return the lease generation of the attempt} This number increases with each claim of the job.
   * Errors, outcomes and history entries refer to their attempt by it.
   */
  int leaseGeneration();

  /** {@return what is known about the effect} */
  PermitState state();

  /** {@return when the permit was granted} */
  Instant grantedAt();

  /**
   * {@return when the first committed handoff of the attempt began; empty if no handoff has
   * committed}
   */
  Optional<Instant> handedOffAt();

  /** {@return when the outcome was first recorded; empty while the attempt is running} */
  Optional<Instant> endedAt();

  /** {@return the code with which the attempt ended; later evidence does not change it} */
  Optional<String> code();

  /** {@return the provider's ID of the operation, if the attempt reported one} */
  Optional<String> reference();

  /**
   * {@return where the attempt sent its request: the contract's {@linkplain
   * dev.handofffence.WorkContract#destination(String) destination}, followed by a slash and the
   * account if there is one}
   */
  Optional<String> destination();

  /**
   * {@return the worker's name, or its ID once retention has removed the worker} Empty if the
   * library created the permit afterward to record a confirmed effect, for example because a
   * restore lost the original permit.
   */
  Optional<String> worker();
}
