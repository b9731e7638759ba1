package dev.handofffence;

import com.google.errorprone.annotations.CheckReturnValue;
import java.time.Duration;

/**
 * A concurrency limit, a rate limit or both, for use with a {@link Provider}. The limit applies to
 * all workers together. Immutable.
 *
 * <pre>{@code
 * Limit limit = Limit.concurrency(20).andRate(100, Duration.ofSeconds(1));
 * }</pre>
 */
public sealed interface Limit permits DefaultLimit {

  /** {@return a limit that restricts nothing} */
  static Limit none() {
    return DefaultLimit.none();
  }

  /**
   * Limits the number of jobs that are leased or are being looked up by a reconciler. If a worker
   * crashes, its jobs count toward the limit until they are recovered.
   *
   * @param maxJobs 1 to 100,000
   * @return the limit
   * @throws FenceException {@link Problem#INVALID_REQUEST} if the value is out of range
   */
  static Limit concurrency(int maxJobs) {
    return DefaultLimit.concurrency(maxJobs);
  }

  /**
   * Limits the number of attempts, including retries, that are claimed in any interval of the given
   * length. Attempts are spread evenly, in bursts of up to 5% of {@code maxAttempts}.
   *
   * @param maxAttempts 1 to 100,000,000
   * @param period 10 ms to 31 days
   * @return the limit
   * @throws FenceException {@link Problem#INVALID_REQUEST} if a value is out of range
   */
  static Limit rate(int maxAttempts, Duration period) {
    return DefaultLimit.rate(maxAttempts, period);
  }

  /**
   * Adds a {@linkplain #rate rate limit} to a concurrency limit.
   *
   * @param maxAttempts 1 to 100,000,000
   * @param period 10 ms to 31 days
   * @return a copy with both limits
   * @throws FenceException {@link Problem#INVALID_REQUEST} if a value is out of range or this limit
   *     already has a rate
   */
  @CheckReturnValue
  Limit andRate(int maxAttempts, Duration period);

  /** {@return the {@linkplain #concurrency concurrency limit}, or 0 if there is none} */
  int maxConcurrency();

  /** {@return the maximum number of attempts per period, or 0 if it is unlimited} */
  int maxPerPeriod();

  /** {@return the period of the rate limit, or zero if there is none} */
  Duration period();

  /** Returns a description such as {@code 20 concurrent, 100 per 1 second}. */
  @Override
  String toString();
}
