package dev.handofffence;

import dev.handofffence.internal.store.Identifiers;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * A request to accept Work, made by {@link WorkContract#request}. Immutable.
 *
 * <p>Two requests ask for the same when contract name, key and payload are the same, whatever the
 * other values say.
 *
 * @param <P> type of the payload
 * @param <R> type of the result
 */
public final class WorkRequest<P, R> {

  /** Priority of a request that sets none. */
  public static final int DEFAULT_PRIORITY = 5;

  private static final Duration LONGEST_DELAY = Duration.ofDays(366);
  private static final Instant END_OF_DEADLINES = Instant.parse("+10000-01-01T00:00:00Z");
  private static final int MOST_HEADERS = 20;
  private static final int LONGEST_HEADER = 1_000;

  private final WorkContract<P, R> contract;
  private final String key;
  private final P payload;
  private final Options options;

  private record Options(
      Duration delay,
      Optional<Instant> deadline,
      int priority,
      Optional<RetryPolicy> retry,
      Map<String, String> headers) {}

  WorkRequest(WorkContract<P, R> contract, String key, P payload) {
    this(
        contract,
        Identifiers.check("key", key),
        Objects.requireNonNull(payload, "payload"),
        new Options(Duration.ZERO, Optional.empty(), DEFAULT_PRIORITY, Optional.empty(), Map.of()));
  }

  private WorkRequest(WorkContract<P, R> contract, String key, P payload, Options options) {
    this.contract = contract;
    this.key = key;
    this.payload = payload;
    this.options = options;
  }

  /**
   * Lets the first attempt wait.
   *
   * @param wait up to 366 days
   */
  public WorkRequest<P, R> delay(Duration wait) {
    if (wait.isNegative() || wait.compareTo(LONGEST_DELAY) > 0) {
      throw invalid("delay is " + wait + "; allowed are PT0S to PT8784H");
    }
    return with(new Options(wait, deadline(), priority(), retryPolicy(), headers()));
  }

  /** Lets no attempt have its effect at this moment or later. */
  public WorkRequest<P, R> deadline(Instant moment) {
    if (moment.isBefore(Instant.EPOCH) || !moment.isBefore(END_OF_DEADLINES)) {
      throw invalid("deadline is " + moment + "; allowed are the years 1970 to 9999");
    }
    return with(new Options(delay(), Optional.of(moment), priority(), retryPolicy(), headers()));
  }

  /**
   * Lets Work with a higher number go first within its scope and contract.
   *
   * @param number 0 to 9; 5 by default
   */
  public WorkRequest<P, R> priority(int number) {
    if (number < 0 || number > 9) {
      throw invalid("priority is " + number + "; allowed are 0 to 9");
    }
    return with(new Options(delay(), deadline(), number, retryPolicy(), headers()));
  }

  /** Takes the place of the contract's retry policy. */
  public WorkRequest<P, R> retryPolicy(RetryPolicy policy) {
    return with(new Options(delay(), deadline(), priority(), Optional.of(policy), headers()));
  }

  /**
   * Keeps a text beside the payload, for example the trace that the request belongs to.
   *
   * @param name 1 to 200 characters of {@code A-Z a-z 0-9 . _ : -}
   * @param value up to 1,000 characters
   */
  public WorkRequest<P, R> header(String name, String value) {
    Identifiers.check("header name", name);
    Map<String, String> all = new LinkedHashMap<>(headers());
    all.put(name, value);
    if (value.length() > LONGEST_HEADER || all.size() > MOST_HEADERS) {
      throw invalid("headers; allowed are 20, each of up to 1,000 characters");
    }
    return with(new Options(delay(), deadline(), priority(), retryPolicy(), Map.copyOf(all)));
  }

  public WorkContract<P, R> contract() {
    return contract;
  }

  public String key() {
    return key;
  }

  public P payload() {
    return payload;
  }

  public Duration delay() {
    return options.delay;
  }

  public Optional<Instant> deadline() {
    return options.deadline;
  }

  public int priority() {
    return options.priority;
  }

  /** Returns the retry policy of this request alone; empty when the contract's holds. */
  public Optional<RetryPolicy> retryPolicy() {
    return options.retry;
  }

  public Map<String, String> headers() {
    return options.headers;
  }

  /** Returns a text without keys and payload: they may name a customer. */
  @Override
  public String toString() {
    return "WorkRequest[contract=" + contract + "]";
  }

  private WorkRequest<P, R> with(Options changed) {
    if (!changed.delay.isZero()
        && !changed.retry.orElse(contract.retryPolicy()).offsets().isEmpty()) {
      throw invalid("a delay together with an attempt plan, which says when attempts are due");
    }
    return new WorkRequest<>(contract, key, payload, changed);
  }

  private static FenceException invalid(String observed) {
    return new FenceException(Problem.INVALID_REQUEST, observed);
  }
}
