package dev.handofffence;

import static dev.handofffence.internal.validation.Arguments.between;
import static dev.handofffence.internal.validation.Arguments.format;
import static dev.handofffence.internal.validation.Arguments.invalid;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;

/**
 * Controls how many times and when a job is attempted (protocol section 5). Immutable.
 *
 * <p>By default, the delay between attempts starts at 1 second and doubles after each attempt, up
 * to 15 minutes. Each delay is shortened by a random {@linkplain #jitter(double) jitter}. Use
 * {@link #schedule} for fixed times.
 *
 * <pre>{@code
 * RetryPolicy.maxAttempts(10).backoff(Duration.ofSeconds(5), Duration.ofHours(1))
 * }</pre>
 */
public final class RetryPolicy {

  private static final int MAX_ATTEMPTS = 1_000_000;
  private static final int MAX_OFFSETS = 256;
  private static final Duration MIN_DURATION = Duration.ofMillis(1);
  private static final Duration MAX_DELAY = Duration.ofDays(366);
  private static final Duration MAX_AGE = Duration.ofDays(3_660);
  private static final Duration DEFAULT_INITIAL_DELAY = Duration.ofSeconds(1);
  private static final Duration DEFAULT_MAX_DELAY = Duration.ofMinutes(15);
  private static final double DEFAULT_JITTER = 0.2;

  private final int maxAttempts;
  private final Duration initialDelay;
  private final Duration maxDelay;
  private final double jitter;
  private final Optional<Duration> maxAge;
  private final List<Duration> offsets;

  private RetryPolicy(
      int maxAttempts,
      Duration initialDelay,
      Duration maxDelay,
      double jitter,
      Optional<Duration> maxAge,
      List<Duration> offsets) {
    this.maxAttempts = maxAttempts;
    this.initialDelay = initialDelay;
    this.maxDelay = maxDelay;
    this.jitter = jitter;
    this.maxAge = maxAge;
    this.offsets = offsets;
  }

  /**
   * Creates a policy that retries until its {@linkplain #maxAge(Duration) retry budget} is used up.
   *
   * @param maxAge 1 ms to 3,660 days
   * @return a policy with the default backoff and at most 1,000,000 attempts
   * @throws FenceException DUR100 if the value is out of range
   */
  public static RetryPolicy during(Duration maxAge) {
    return maxAttempts(MAX_ATTEMPTS).maxAge(maxAge);
  }

  /**
   * Creates a policy that limits the number of attempts.
   *
   * @param maxAttempts 1 to 1,000,000, including the first attempt
   * @return a policy with the default backoff and an unlimited retry budget
   * @throws FenceException DUR100 if the value is out of range
   */
  public static RetryPolicy maxAttempts(int maxAttempts) {
    between("maxAttempts", maxAttempts, 1, MAX_ATTEMPTS);
    return withDefaults(maxAttempts, List.of());
  }

  /**
   * Creates a policy with attempts at fixed offsets from the enqueue time. Offsets that have
   * already passed are skipped.
   *
   * @param offsets 1 to 256 strictly increasing durations in whole microseconds, starting at zero
   *     and not exceeding 3,660 days
   * @return a policy with one attempt per offset
   * @throws FenceException DUR100 if the offsets are invalid
   */
  public static RetryPolicy schedule(List<Duration> offsets) {
    List<Duration> schedule = List.copyOf(offsets);
    between("offsets size", schedule.size(), 1, MAX_OFFSETS);
    if (!schedule.get(0).isZero()) {
      throw invalid("offsets[0] must be zero, but was " + format(schedule.get(0)));
    }
    for (int i = 1; i < schedule.size(); i++) {
      String name = "offsets[" + i + "]";
      Duration offset = schedule.get(i);
      if (!offset.equals(offset.truncatedTo(ChronoUnit.MICROS))) {
        throw invalid(name + " must be in whole microseconds, but was " + offset);
      }
      if (offset.compareTo(schedule.get(i - 1)) <= 0) {
        throw invalid(
            name + " must be greater than the previous offset, but was " + format(offset));
      }
    }
    between("the last offset", schedule.get(schedule.size() - 1), Duration.ZERO, MAX_AGE);
    return withDefaults(schedule.size(), schedule);
  }

  /**
   * Sets the exponential backoff. A policy created with {@link #schedule} uses the backoff only
   * after a lost lease.
   *
   * @param initialDelay the delay before the first retry, at least 1 ms; default: 1 second
   * @param maxDelay the maximum delay, from {@code initialDelay} to 366 days; default: 15 minutes
   * @return a copy with this setting
   * @throws FenceException DUR100 if a value is out of range
   */
  public RetryPolicy backoff(Duration initialDelay, Duration maxDelay) {
    between("initialDelay", initialDelay, MIN_DURATION, MAX_DELAY);
    between("maxDelay", maxDelay, initialDelay, MAX_DELAY);
    return new RetryPolicy(maxAttempts, initialDelay, maxDelay, jitter, maxAge, offsets);
  }

  /**
   * Shortens each backoff delay by a random fraction, so that jobs that failed together do not
   * retry together. Retry schedules, snoozes and {@code Retry-After} delays are not affected.
   * Default: 0.2.
   *
   * @param jitter the maximum fraction, from 0 (exact delays) to 1
   * @return a copy with this setting
   * @throws FenceException DUR100 if the value is out of range
   */
  public RetryPolicy jitter(double jitter) {
    if (Double.isNaN(jitter) || jitter < 0 || jitter > 1) {
      throw invalid("jitter must be between 0 and 1, but was " + jitter);
    }
    return new RetryPolicy(maxAttempts, initialDelay, maxDelay, jitter, maxAge, offsets);
  }

  /**
   * Sets the retry budget: the total time for failed attempts and their backoff. The budget
   * excludes snoozes, delays caused by a provider's limit, and time spent waiting for a worker or
   * an operator. To limit how late a job may run, use {@link
   * WorkRequest#deadline(java.time.Instant)}. Default: unlimited.
   *
   * @param maxAge 1 ms to 3,660 days, and greater than the last offset if the policy was created
   *     with {@link #schedule}
   * @return a copy with this setting
   * @throws FenceException DUR100 if the value is out of range
   */
  public RetryPolicy maxAge(Duration maxAge) {
    between("maxAge", maxAge, MIN_DURATION, MAX_AGE);
    if (!offsets.isEmpty() && maxAge.compareTo(offsets.get(offsets.size() - 1)) <= 0) {
      throw invalid(
          "maxAge must be greater than the last offset of the schedule, but was " + format(maxAge));
    }
    return new RetryPolicy(
        maxAttempts, initialDelay, maxDelay, jitter, Optional.of(maxAge), offsets);
  }

  /** {@return the maximum number of attempts, including the first} */
  public int maxAttempts() {
    return maxAttempts;
  }

  /** {@return the delay before the first retry} */
  public Duration initialDelay() {
    return initialDelay;
  }

  /** {@return the maximum delay between attempts} */
  public Duration maxDelay() {
    return maxDelay;
  }

  /** {@return the maximum fraction by which a backoff delay is shortened} */
  public double jitter() {
    return jitter;
  }

  /** {@return the retry budget, or empty if unlimited} */
  public Optional<Duration> maxAge() {
    return maxAge;
  }

  /** {@return the offsets passed to {@link #schedule}, or an empty list for any other policy} */
  public List<Duration> offsets() {
    return offsets;
  }

  private static RetryPolicy withDefaults(int attempts, List<Duration> offsets) {
    return new RetryPolicy(
        attempts,
        DEFAULT_INITIAL_DELAY,
        DEFAULT_MAX_DELAY,
        DEFAULT_JITTER,
        Optional.empty(),
        offsets);
  }
}
