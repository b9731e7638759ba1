package dev.handofffence;

import dev.handofffence.internal.codec.PayloadCodecs;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Contract between the acceptors and the executors of one kind of Work. Immutable; a constant of
 * the application.
 *
 * <p>The name is stored with each Work: do not derive it from a class, which may be renamed. A Work
 * keeps the settings that it was accepted with.
 *
 * @param <P> type of the payload
 * @param <R> type of the result; {@code Void} for none
 */
public final class WorkContract<P, R> {

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._:-]{1,200}");
  private static final Pattern FORMAT = Pattern.compile("[a-z0-9-]{1,50}");
  private static final Duration DAY = Duration.ofDays(1);

  private final String name;
  private final int version;
  private final PayloadCodec<P> payload;
  private final PayloadCodec<R> result;
  private final ProviderSafety providerSafety;
  private final Options options;
  private final Map<Integer, PayloadCodec<P>> older;

  private record Options(
      RetryPolicy retry, Duration timeout, Duration lease, boolean notifyOnCompletion) {}

  private WorkContract(
      String name,
      int version,
      PayloadCodec<P> payload,
      PayloadCodec<R> result,
      ProviderSafety providerSafety,
      Options options,
      Map<Integer, PayloadCodec<P>> older) {
    this.name = name;
    this.version = version;
    this.payload = payload;
    this.result = result;
    this.providerSafety = providerSafety;
    this.options = options;
    this.older = older;
  }

  /**
   * Makes a contract from the four values that have no default.
   *
   * <p>{@code String} and {@code byte[]} are stored as they are, and a result of {@code Void} is
   * none. Other types become JSON, which needs Jackson.
   *
   * @param name 1 to 200 characters of {@code A-Z a-z 0-9 . _ : -}
   * @param whenOutcomeUnknown decides what follows when the outcome of an effect is unknown
   */
  public static <P, R> WorkContract<P, R> of(
      String name, Class<P> payload, Class<R> result, ProviderSafety whenOutcomeUnknown) {
    return of(name, PayloadCodecs.of(payload), PayloadCodecs.of(result), whenOutcomeUnknown);
  }

  /** Makes a contract with codecs of the application. */
  public static <P, R> WorkContract<P, R> of(
      String name,
      PayloadCodec<P> payload,
      PayloadCodec<R> result,
      ProviderSafety whenOutcomeUnknown) {
    if (!NAME.matcher(name).matches()) {
      throw invalid(
          "contract name of "
              + name.length()
              + " characters; allowed are 1 to 200 of A-Z a-z 0-9 . _ : -");
    }
    Objects.requireNonNull(whenOutcomeUnknown, "whenOutcomeUnknown");
    if (payload.format().equals(PayloadCodecs.NONE)) {
      throw invalid("a payload of Void; where there is nothing to say, take an empty String");
    }
    return new WorkContract<>(
        name,
        1,
        checked(payload, "payload"),
        checked(result, "result"),
        whenOutcomeUnknown,
        new Options(RetryPolicy.during(DAY), Duration.ofHours(1), Duration.ofSeconds(30), false),
        Map.of());
  }

  /**
   * Makes a request to accept Work.
   *
   * @param key names the effect: within a scope, one key never has two. 1 to 200 characters of
   *     {@code A-Z a-z 0-9 . _ : -}
   */
  public WorkRequest<P, R> request(String key, P payloadOfWork) {
    return new WorkRequest<>(this, key, payloadOfWork);
  }

  /** Sets when failed attempts are repeated; by default for a day, 1 second to 15 minutes apart. */
  public WorkContract<P, R> retryPolicy(RetryPolicy policy) {
    Objects.requireNonNull(policy, "policy");
    return with(new Options(policy, timeout(), leaseDuration(), notifiesOnCompletion()));
  }

  /**
   * Sets the longest time of one attempt, the call of the provider included; one hour by default.
   *
   * @param attempt 100 ms to 30 days
   */
  public WorkContract<P, R> timeout(Duration attempt) {
    checkRange("timeout", attempt, Duration.ofDays(30));
    Duration lease = leaseDuration().compareTo(attempt) > 0 ? attempt : leaseDuration();
    return with(new Options(retryPolicy(), attempt, lease, notifiesOnCompletion()));
  }

  /**
   * Sets how long a worker may be silent before others take its Work over; 30 seconds by default. A
   * worker reports long before.
   *
   * @param silence 100 ms to one day, and no longer than the timeout
   */
  public WorkContract<P, R> leaseDuration(Duration silence) {
    checkRange("lease", silence, DAY);
    if (silence.compareTo(timeout()) > 0) {
      throw invalid("lease " + silence + " is longer than the timeout, " + timeout());
    }
    return with(new Options(retryPolicy(), timeout(), silence, notifiesOnCompletion()));
  }

  /**
   * Tells the executor when a Work has ended, however that came about: the executor of this
   * contract must implement {@link WorkCompletionHandler}.
   */
  public WorkContract<P, R> notifyOnCompletion() {
    return with(new Options(retryPolicy(), timeout(), leaseDuration(), true));
  }

  /**
   * Sets the version of the payload's form; 1 by default. Raise it when old payloads need an {@link
   * #upgrade}, and name it before them. Workers that have only the older version leave the new Work
   * to others.
   *
   * @param number 1 or more
   */
  public WorkContract<P, R> version(int number) {
    if (number < 1 || older.containsKey(number)) {
      throw invalid("version " + number + "; allowed are 1 and more, and none that is upgraded");
    }
    return new WorkContract<>(name, number, payload, result, providerSafety, options, older);
  }

  /**
   * Lets this contract read Work that was accepted with another version: an older one, or a newer
   * one after a deployment was taken back.
   *
   * @param upgrade makes today's payload of the old one; without side effects, since it runs at
   *     each attempt and each {@link WorkQueue#find}
   */
  public <O> WorkContract<P, R> upgrade(int from, Class<O> old, Function<O, P> upgrade) {
    return upgrade(from, PayloadCodecs.of(old), upgrade);
  }

  /** Does the same for old payloads of a codec of the application. */
  public <O> WorkContract<P, R> upgrade(int from, PayloadCodec<O> old, Function<O, P> upgrade) {
    if (from < 1 || from == version || older.containsKey(from)) {
      throw invalid(
          "an upgrade from version "
              + from
              + "; allowed is one for each version from 1 except the contract's own, which is "
              + version);
    }
    Map<Integer, PayloadCodec<P>> all = new HashMap<>(older);
    all.put(from, PayloadCodecs.upgraded(checked(old, "payload"), upgrade));
    return new WorkContract<>(
        name, version, payload, result, providerSafety, options, Map.copyOf(all));
  }

  public String name() {
    return name;
  }

  public int version() {
    return version;
  }

  public ProviderSafety providerSafety() {
    return providerSafety;
  }

  public RetryPolicy retryPolicy() {
    return options.retry;
  }

  public Duration timeout() {
    return options.timeout;
  }

  public Duration leaseDuration() {
    return options.lease;
  }

  public boolean notifiesOnCompletion() {
    return options.notifyOnCompletion;
  }

  public PayloadCodec<P> payloadCodec() {
    return payload;
  }

  /** Returns the versions whose payloads can be read. */
  public Set<Integer> versions() {
    Set<Integer> versions = new HashSet<>(older.keySet());
    versions.add(version);
    return versions;
  }

  /** Returns what reads payloads of a version; empty when this contract cannot. */
  public Optional<PayloadCodec<P>> payloadCodec(int ofVersion) {
    return ofVersion == version ? Optional.of(payload) : Optional.ofNullable(older.get(ofVersion));
  }

  public PayloadCodec<R> resultCodec() {
    return result;
  }

  /** Returns whether a success has a result. */
  public boolean hasResult() {
    return !result.format().equals(PayloadCodecs.NONE);
  }

  /** Returns name and version, as {@code charge-card/1}. */
  @Override
  public String toString() {
    return name + "/" + version;
  }

  private WorkContract<P, R> with(Options changed) {
    return new WorkContract<>(name, version, payload, result, providerSafety, changed, older);
  }

  private static <T> PayloadCodec<T> checked(PayloadCodec<T> codec, String what) {
    if (!FORMAT.matcher(codec.format()).matches()) {
      throw invalid(
          "format of the " + what + " codec; allowed are 1 to 50 characters of a-z 0-9 -");
    }
    return codec;
  }

  private static void checkRange(String what, Duration value, Duration longest) {
    if (value.compareTo(Duration.ofMillis(100)) < 0 || value.compareTo(longest) > 0) {
      throw invalid(what + " is " + value + "; allowed are PT0.1S to " + longest);
    }
  }

  private static FenceException invalid(String observed) {
    return new FenceException(Problem.INVALID_REQUEST, observed);
  }
}
