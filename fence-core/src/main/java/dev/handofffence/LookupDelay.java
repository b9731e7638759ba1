package dev.handofffence;

import dev.handofffence.internal.validation.Arguments;
import java.time.Duration;
import java.util.Optional;

/**
 * How long a request can take to become visible to a {@link WorkReconciler} after its sender has
 * given up (protocol section 7). Until then, no lookup can rule out a request that got no response.
 * Immutable.
 *
 * <p>The delay is not stored with a job. The worker that calls the reconciler applies its own
 * value, so a change also affects jobs that are already enqueued. Deploy a longer delay to every
 * worker before you rely on it.
 */
public sealed interface LookupDelay permits DeclaredLookupDelay {

  /**
   * Declares a bound. Once it has passed, a rejection that a lookup finds can fail a job whose
   * request got no answer. After a failover that may have lost the record of a request, {@link
   * Evidence#notFound} then lets the job continue. If a request takes longer to become visible, its
   * effect can therefore be misreported or happen twice.
   *
   * @param bound 100 ms to 30 days. Add the provider's longest processing time, the lag of its
   *     search and two minutes in which the kernel may still retransmit the request. Omit those two
   *     minutes if the client resets its connections when it closes them.
   * @return the delay
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the value is out of range
   */
  static LookupDelay atMost(Duration bound) {
    Arguments.between("bound", bound, Duration.ofMillis(100), Duration.ofDays(30));
    return new DeclaredLookupDelay(Optional.of(bound));
  }

  /**
   * Declares that no bound is known. A lookup that finds nothing, or only a rejection, then never
   * rules out a request that got no answer. The job stays suspended with an unknown effect until a
   * success is found, the reconciler answers {@link Evidence#ruledOut} or an operator resolves it.
   *
   * @return the delay
   */
  static LookupDelay unbounded() {
    return new DeclaredLookupDelay(Optional.empty());
  }

  /** {@return the longest delay, or empty if no bound is known} */
  Optional<Duration> bound();
}
