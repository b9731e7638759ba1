package dev.handofffence;

import dev.handofffence.internal.validation.Arguments;
import java.time.Duration;
import java.util.Objects;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * A concurrency limit, a rate limit or both, for use with a {@link Provider}. The limit applies to
 * all workers together. Immutable.
 *
 * <pre>{@code
 * Limit limit = Limit.concurrency(20).andRate(100, Duration.ofSeconds(1));
 * }</pre>
 */
public final class Limit {

  private static final Limit NONE = new Limit(0, 0, Duration.ZERO);

  private final int concurrency;
  private final int rate;
  private final Duration period;

  private Limit(int concurrency, int rate, Duration period) {
    this.concurrency = concurrency;
    this.rate = rate;
    this.period = period;
  }

  /** {@return a limit that restricts nothing} */
  public static Limit none() {
    return NONE;
  }

  /**
   * Limits the number of leased jobs. If a worker crashes, its jobs count toward the limit until
   * they are recovered.
   *
   * @param maxJobs 1 to 100,000
   * @return the limit
   * @throws FenceException DUR100 if the value is out of range
   */
  public static Limit concurrency(int maxJobs) {
    return new Limit(checkCount("concurrency", maxJobs, 100_000), 0, Duration.ZERO);
  }

  /**
   * Limits the number of attempts, including retries, that are claimed in any interval of the given
   * length. Attempts are spread evenly, in bursts of up to 5% of {@code maxAttempts}.
   *
   * @param maxAttempts 1 to 100,000,000
   * @param period 10 ms to 31 days
   * @return the limit
   * @throws FenceException DUR100 if a value is out of range
   */
  public static Limit rate(int maxAttempts, Duration period) {
    return NONE.andRate(maxAttempts, period);
  }

  /**
   * Adds a {@linkplain #rate rate limit} to a concurrency limit.
   *
   * @param maxAttempts 1 to 100,000,000
   * @param period 10 ms to 31 days
   * @return a copy with both limits
   * @throws FenceException DUR100 if a value is out of range or this limit already has a rate
   */
  public Limit andRate(int maxAttempts, Duration period) {
    if (rate != 0) {
      throw Arguments.invalid("a limit can have only one rate; use the stricter one");
    }
    return new Limit(
        concurrency,
        checkCount("rate", maxAttempts, 100_000_000),
        Arguments.between("period", period, Duration.ofMillis(10), Duration.ofDays(31)));
  }

  private static int checkCount(String name, int value, int max) {
    if (value < 1) {
      throw Arguments.invalid(
          name
              + " must be positive, but was "
              + value
              + "; use Limit.none() for no limit, or WorkOperator.flow().pause() to stop jobs");
    }
    return Arguments.between(name, value, 1, max);
  }

  /** {@return the maximum number of leased jobs, or 0 if it is unlimited} */
  public int maxConcurrency() {
    return concurrency;
  }

  /** {@return the maximum number of attempts per period, or 0 if it is unlimited} */
  public int maxPerPeriod() {
    return rate;
  }

  /** {@return the period of the rate limit, or zero if there is none} */
  public Duration period() {
    return period;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Limit that
        && concurrency == that.concurrency
        && rate == that.rate
        && period.equals(that.period);
  }

  @Override
  public int hashCode() {
    return Objects.hash(concurrency, rate, period);
  }

  /** Returns a description such as {@code 20 concurrent, 100 per 1 second}. */
  @Override
  public String toString() {
    StringJoiner text = new StringJoiner(", ").setEmptyValue("unlimited");
    if (concurrency != 0) {
      text.add(concurrency + " concurrent");
    }
    if (rate != 0) {
      text.add(rate + " per " + Arguments.format(period));
    }
    return text.toString();
  }
}
