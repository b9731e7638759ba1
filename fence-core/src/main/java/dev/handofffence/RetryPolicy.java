package dev.handofffence;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;

/**
 * Number and times of the attempts of a Work. Immutable.
 *
 * <p>The delay after the first attempt doubles with each further one, up to the longest delay. A
 * plan ({@link #schedule}) gives the times itself.
 */
public final class RetryPolicy {

  private static final int MOST_ATTEMPTS = 1_000_000;
  private static final int MOST_OFFSETS = 256;
  private static final Duration SHORTEST = Duration.ofMillis(1);
  private static final Duration LONGEST_DELAY = Duration.ofDays(366);
  private static final Duration OLDEST = Duration.ofDays(3_660);
  private static final Duration FIRST_DELAY = Duration.ofSeconds(1);
  private static final Duration LAST_DELAY = Duration.ofMinutes(15);

  private final int maxAttempts;
  private final Duration initialDelay;
  private final Duration maxDelay;
  private final Optional<Duration> maxAge;
  private final List<Duration> offsets;

  private RetryPolicy(
      int maxAttempts,
      Duration initialDelay,
      Duration maxDelay,
      Optional<Duration> maxAge,
      List<Duration> offsets) {
    this.maxAttempts = maxAttempts;
    this.initialDelay = initialDelay;
    this.maxDelay = maxDelay;
    this.maxAge = maxAge;
    this.offsets = offsets;
  }

  /**
   * Tries again until this time has passed since the first attempt was due: after 1, 2, 4 seconds
   * and so on, at most 15 minutes apart.
   */
  public static RetryPolicy during(Duration time) {
    return maxAttempts(MOST_ATTEMPTS).maxAge(time);
  }

  /**
   * Makes this many attempts, 1 second to 15 minutes apart.
   *
   * @param most 1 to 1,000,000
   */
  public static RetryPolicy maxAttempts(int most) {
    if (most < 1 || most > MOST_ATTEMPTS) {
      throw invalid("attempts is " + most + "; allowed are 1 to 1,000,000");
    }
    return new RetryPolicy(most, FIRST_DELAY, LAST_DELAY, Optional.empty(), List.of());
  }

  /**
   * Makes an attempt at each of these times after acceptance. Times that have gone by are passed
   * over.
   *
   * @param offsets 1 to 256, increasing; the first is zero
   */
  public static RetryPolicy schedule(List<Duration> offsets) {
    List<Duration> plan = List.copyOf(offsets);
    if (plan.isEmpty() || plan.size() > MOST_OFFSETS) {
      throw invalid("attempt plan with " + plan.size() + " times; allowed are 1 to 256");
    }
    if (!plan.get(0).isZero()) {
      throw invalid("the first time of the attempt plan is " + plan.get(0) + "; it must be zero");
    }
    for (int i = 1; i < plan.size(); i++) {
      if (!plan.get(i).equals(plan.get(i).truncatedTo(ChronoUnit.MICROS))) {
        throw invalid("time " + (i + 1) + " of the attempt plan is not in whole microseconds");
      }
      if (plan.get(i).compareTo(plan.get(i - 1)) <= 0) {
        throw invalid("time " + (i + 1) + " of the attempt plan is not after the one before");
      }
    }
    checkAge(plan.get(plan.size() - 1), Duration.ZERO);
    return new RetryPolicy(plan.size(), FIRST_DELAY, LAST_DELAY, Optional.empty(), plan);
  }

  /**
   * Sets the delays between attempts. With a plan they are used after a worker was lost.
   *
   * @param first at least 1 ms
   * @param longest at least the first, at most 366 days
   */
  public RetryPolicy backoff(Duration first, Duration longest) {
    if (first.compareTo(SHORTEST) < 0 || longest.compareTo(LONGEST_DELAY) > 0) {
      throw invalid(
          "retry delays are " + first + " to " + longest + "; allowed are PT0.001S to PT8784H");
    }
    if (longest.compareTo(first) < 0) {
      throw invalid("the longest retry delay " + longest + " is below the first, " + first);
    }
    return new RetryPolicy(maxAttempts, first, longest, maxAge, offsets);
  }

  /**
   * Lets no attempt begin when this time has passed since the first one was due: at acceptance, or
   * after the delay of the request.
   *
   * @param age 1 ms to 3,660 days; with a plan, more than its last time
   */
  public RetryPolicy maxAge(Duration age) {
    checkAge(age, SHORTEST);
    if (!offsets.isEmpty() && age.compareTo(offsets.get(offsets.size() - 1)) <= 0) {
      throw invalid("the age limit " + age + " is not after the last time of the attempt plan");
    }
    return new RetryPolicy(maxAttempts, initialDelay, maxDelay, Optional.of(age), offsets);
  }

  public int maxAttempts() {
    return maxAttempts;
  }

  public Duration initialDelay() {
    return initialDelay;
  }

  public Duration maxDelay() {
    return maxDelay;
  }

  /** Returns how long after the first one was due an attempt may begin; empty for ever. */
  public Optional<Duration> maxAge() {
    return maxAge;
  }

  /** Returns the times of the plan; empty when the delays decide. */
  public List<Duration> offsets() {
    return offsets;
  }

  private static void checkAge(Duration age, Duration least) {
    if (age.compareTo(least) < 0 || age.compareTo(OLDEST) > 0) {
      throw invalid("attempts up to " + age + " after acceptance; allowed are up to PT87840H");
    }
  }

  private static FenceException invalid(String observed) {
    return new FenceException(Problem.INVALID_REQUEST, observed);
  }
}
