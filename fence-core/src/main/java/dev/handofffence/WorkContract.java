package dev.handofffence;

import static dev.handofffence.internal.validation.Arguments.between;
import static dev.handofffence.internal.validation.Arguments.format;
import static dev.handofffence.internal.validation.Arguments.invalid;

import dev.handofffence.internal.codec.PayloadCodecs;
import dev.handofffence.internal.store.Identifiers;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Defines a job type: its name, payload and result types, provider safety and policies. Immutable;
 * usually declared as a constant.
 *
 * <pre>{@code
 * static final WorkContract<Charge, String> CHARGE =
 *     WorkContract.of("charge-card", Charge.class, String.class, ProviderSafety.PROVIDER_KEYED)
 *         .idempotencyWindow(Duration.ofHours(24));
 * }</pre>
 *
 * <p>The name is part of each job's identity and must remain stable, so do not derive it from a
 * class name. Changing a contract's settings does not affect jobs that are already enqueued, except
 * where a setting says so.
 *
 * @param <P> the payload type
 * @param <R> the result type
 */
public final class WorkContract<P, R> {

  private static final Duration MIN_DURATION = Duration.ofMillis(100);
  private static final Pattern FORMAT = Pattern.compile("[a-z0-9-]{1,50}");
  private static final Duration DAY = Duration.ofDays(1);

  private final String name;
  private final PayloadCodec<P> payload;
  private final PayloadCodec<R> result;
  private final ProviderSafety providerSafety;
  private final Options<P> options;

  /** The optional settings and their defaults. Only {@link #with} modifies them, on a new copy. */
  private static final class Options<P> {
    int version = 1;
    Map<Integer, PayloadCodec<P>> upgrades = Map.of();
    RetryPolicy retry = RetryPolicy.during(DAY);
    Optional<Duration> window = Optional.empty();
    Duration timeout = Duration.ofHours(1);
    Duration lease = Duration.ofSeconds(30);
    Duration sendTimeLimit = Duration.ofSeconds(10);
    Optional<Provider> provider = Optional.empty();
    Optional<String> destination = Optional.empty();

    Options<P> copy() {
      Options<P> copy = new Options<>();
      copy.version = version;
      copy.upgrades = upgrades;
      copy.retry = retry;
      copy.window = window;
      copy.timeout = timeout;
      copy.lease = lease;
      copy.sendTimeLimit = sendTimeLimit;
      copy.provider = provider;
      copy.destination = destination;
      return copy;
    }
  }

  private WorkContract(
      String name,
      PayloadCodec<P> payload,
      PayloadCodec<R> result,
      ProviderSafety providerSafety,
      Options<P> options) {
    this.name = name;
    this.payload = payload;
    this.result = result;
    this.providerSafety = providerSafety;
    this.options = options;
  }

  /**
   * Creates a contract with the built-in codecs. {@code String} is stored as UTF-8, {@code byte[]}
   * is stored unchanged, and other types are stored as JSON. Use {@code Void} for a job without a
   * result.
   *
   * @param <P> the payload type
   * @param <R> the result type
   * @param name 1 to 200 characters from {@code A-Z a-z 0-9 . _ : -}
   * @param payload the payload class
   * @param result the result class
   * @param providerSafety how ambiguous outcomes are handled
   * @return a contract with version 1 and default settings
   * @throws FenceException DUR100 if the name is invalid or the payload type is {@code Void}
   * @throws IllegalStateException if JSON is required and neither Jackson 2 nor Jackson 3 is
   *     available
   */
  public static <P, R> WorkContract<P, R> of(
      String name, Class<P> payload, Class<R> result, ProviderSafety providerSafety) {
    return of(name, PayloadCodecs.of(payload), PayloadCodecs.of(result), providerSafety);
  }

  /**
   * Creates a contract with custom codecs.
   *
   * @param <P> the payload type
   * @param <R> the result type
   * @param name 1 to 200 characters from {@code A-Z a-z 0-9 . _ : -}
   * @param payload the payload codec
   * @param result the result codec
   * @param providerSafety how ambiguous outcomes are handled
   * @return a contract with version 1 and default settings
   * @throws FenceException DUR100 if the name or a codec's format name is invalid
   */
  public static <P, R> WorkContract<P, R> of(
      String name, PayloadCodec<P> payload, PayloadCodec<R> result, ProviderSafety providerSafety) {
    Identifiers.check("contract name", name);
    Objects.requireNonNull(providerSafety, "providerSafety");
    if (payload.format().equals(PayloadCodecs.NONE)) {
      throw invalid("payload type must not be Void; use an empty String for a job without data");
    }
    requireValidFormat(payload, "payload");
    requireValidFormat(result, "result");
    return new WorkContract<>(name, payload, result, providerSafety, new Options<>());
  }

  /**
   * Creates a request to enqueue a job.
   *
   * @param key the application's identifier for the job, unique per scope and contract name; 1 to
   *     200 printable characters, compared exactly
   * @param payload the job's input
   * @return a request with default options
   * @throws FenceException DUR100 if the key is invalid, or a required idempotency window is
   *     missing
   */
  public WorkRequest<P, R> request(String key, P payload) {
    requireComplete();
    return new WorkRequest<>(this, key, payload);
  }

  /**
   * Sets the retry policy. Default: retry for 1 day with a backoff of 1 second to 15 minutes.
   *
   * @param policy the retry policy
   * @return a copy with this setting
   */
  public WorkContract<P, R> retryPolicy(RetryPolicy policy) {
    Objects.requireNonNull(policy, "policy");
    return with(copy -> copy.retry = policy);
  }

  /**
   * Sets the maximum duration of an attempt, including the provider call. If the lease duration is
   * longer than this timeout, the lease duration is reduced to match. Default: 1 hour.
   *
   * @param timeout 100 ms to 30 days, and shorter than the idempotency window, if any
   * @return a copy with this setting
   * @throws FenceException DUR100 if the value is out of range
   */
  public WorkContract<P, R> timeout(Duration timeout) {
    between("timeout", timeout, MIN_DURATION, Duration.ofDays(30));
    Duration lease = leaseDuration().compareTo(timeout) > 0 ? timeout : leaseDuration();
    return with(
        copy -> {
          copy.timeout = timeout;
          copy.lease = lease;
        });
  }

  /**
   * Declares how long the provider remembers an idempotency key (protocol section 5). The window
   * starts with the job's first ambiguous attempt. The job is retried only if the next attempt
   * could run for its full {@link #timeout(Duration) timeout} before the window ends. Otherwise the
   * job is suspended until a reconciler or an operator resolves it.
   *
   * <p>There is no default, so take the value from the provider's documentation. Without it, a
   * {@code PROVIDER_KEYED} contract cannot be used in a request, a schedule or a definition.
   *
   * @param window longer than the timeout, and at most 3,660 days
   * @return a copy with this setting
   * @throws FenceException DUR100 if the value is out of range or the contract is not {@link
   *     ProviderSafety#PROVIDER_KEYED}
   */
  public WorkContract<P, R> idempotencyWindow(Duration window) {
    between("idempotencyWindow", window, MIN_DURATION, Duration.ofDays(3_660));
    if (providerSafety != ProviderSafety.PROVIDER_KEYED) {
      throw invalid(
          "idempotencyWindow requires PROVIDER_KEYED, but the contract is " + providerSafety);
    }
    return with(copy -> copy.window = Optional.of(window));
  }

  /**
   * Sets the lease duration. A worker renews the lease while the attempt runs. If the lease
   * expires, another worker can recover the job. Default: 30 seconds.
   *
   * @param leaseDuration 100 ms to 1 day, and not longer than the timeout
   * @return a copy with this setting
   * @throws FenceException DUR100 if the value is out of range
   */
  public WorkContract<P, R> leaseDuration(Duration leaseDuration) {
    between("leaseDuration", leaseDuration, MIN_DURATION, DAY);
    if (leaseDuration.compareTo(timeout()) > 0) {
      throw invalid(
          "leaseDuration must not exceed the timeout of %s, but was %s"
              .formatted(format(timeout()), format(leaseDuration)));
    }
    return with(copy -> copy.lease = leaseDuration);
  }

  /**
   * Sets how long a handoff authorizes a send (protocol section 8). After this time, {@code
   * thenSend} does not call the provider and the {@link SendCheck} refuses. If nothing was sent,
   * the job runs a new handoff without using an attempt. The limit does not apply to the wait for a
   * response. The worker's declaration decides, so this also affects jobs that are already
   * enqueued. Default: 10 seconds.
   *
   * @param limit 100 ms to 1 day; enough to commit the handoff, connect and start the last request
   * @return a copy with this setting
   * @throws FenceException DUR100 if the value is out of range
   */
  public WorkContract<P, R> sendTimeLimit(Duration limit) {
    between("sendTimeLimit", limit, MIN_DURATION, DAY);
    return with(copy -> copy.sendTimeLimit = limit);
  }

  /**
   * Assigns this contract to a provider. Unlike most settings, this also affects jobs that are
   * already enqueued. Default: a provider that has the contract's name and no limits.
   *
   * <p>A provider with another name is another {@linkplain #destination(String) destination}.
   *
   * @param provider the provider whose limits and circuit breaker apply
   * @return a copy with this setting
   */
  public WorkContract<P, R> provider(Provider provider) {
    return with(copy -> copy.provider = Optional.of(provider));
  }

  /** {@return the declared provider, if any} */
  public Optional<Provider> provider() {
    return options.provider;
  }

  /**
   * Names the system to which this contract's requests go (protocol section 5). Each request
   * records this name and the {@linkplain WorkDefinition#account account}. An idempotency key and a
   * reconciler's negative answer cover only requests with the same destination, so an ambiguous job
   * is suspended instead of being sent to a new one. Default: the name of the {@linkplain
   * #provider(Provider) provider}, or of the contract if it has none.
   *
   * <p>Pass the former name if you rename or add a provider and the requests still go to the same
   * system. The worker's declaration decides, so this also affects jobs that are already enqueued.
   *
   * @param name 1 to 200 characters from {@code A-Z a-z 0-9 . _ : -}
   * @return a copy with this setting
   * @throws FenceException DUR100 if the name is invalid
   */
  public WorkContract<P, R> destination(String name) {
    Identifiers.check("destination", name);
    return with(copy -> copy.destination = Optional.of(name));
  }

  /** {@return the name of the system to which this contract's requests go} */
  public String destination() {
    return options.destination.or(() -> options.provider.map(Provider::name)).orElse(name);
  }

  /**
   * Sets the payload version. Increase it for an incompatible payload change, then call {@link
   * #upgrade} for each earlier version. Workers claim only jobs whose payload version they can
   * read. Default: 1.
   *
   * @param version a positive number
   * @return a copy with this setting
   * @throws FenceException DUR100 if the version is not positive or already has an upgrade
   */
  public WorkContract<P, R> version(int version) {
    if (version < 1 || options.upgrades.containsKey(version)) {
      throw invalid("version must be positive and have no registered upgrade, but was " + version);
    }
    return with(copy -> copy.version = version);
  }

  /**
   * Registers a conversion from another payload version. This is usually an older version, but can
   * be a newer one after a deployment is rolled back.
   *
   * @param <O> the payload type of that version
   * @param from the version to convert from
   * @param old the payload class of that version
   * @param upgrade the conversion; it runs every time the payload is read and must have no side
   *     effects
   * @return a copy that can also read that version
   * @throws FenceException DUR100 if {@code from} is not positive, is the current version or
   *     already has an upgrade
   */
  public <O> WorkContract<P, R> upgrade(int from, Class<O> old, Function<O, P> upgrade) {
    return upgrade(from, PayloadCodecs.of(old), upgrade);
  }

  /**
   * Registers a conversion from another payload version, which is decoded with a custom codec.
   *
   * @param <O> the payload type of that version
   * @param from the version to convert from
   * @param old the payload codec of that version
   * @param upgrade the conversion; it runs every time the payload is read and must have no side
   *     effects
   * @return a copy that can also read that version
   * @throws FenceException DUR100 if {@code from} is not positive, is the current version or
   *     already has an upgrade
   */
  public <O> WorkContract<P, R> upgrade(int from, PayloadCodec<O> old, Function<O, P> upgrade) {
    if (from < 1 || from == version() || options.upgrades.containsKey(from)) {
      throw invalid(
          "'from' must be a positive version that this contract cannot read yet, but was " + from);
    }
    Map<Integer, PayloadCodec<P>> newUpgrades = new HashMap<>(options.upgrades);
    newUpgrades.put(from, PayloadCodecs.upgraded(requireValidFormat(old, "payload"), upgrade));
    return with(copy -> copy.upgrades = Map.copyOf(newUpgrades));
  }

  /** {@return the contract name} */
  public String name() {
    return name;
  }

  /** {@return the payload version of new jobs} */
  public int version() {
    return options.version;
  }

  /** {@return how ambiguous outcomes are handled} */
  public ProviderSafety providerSafety() {
    return providerSafety;
  }

  /** {@return the retry policy for requests that do not override it} */
  public RetryPolicy retryPolicy() {
    return options.retry;
  }

  /** {@return the maximum duration of an attempt} */
  public Duration timeout() {
    return options.timeout;
  }

  /**
   * {@return how long the provider remembers an idempotency key; empty unless {@code
   * PROVIDER_KEYED}}
   *
   * @throws FenceException DUR100 if the window is required, but was not declared
   */
  public Optional<Duration> idempotencyWindow() {
    requireComplete();
    return options.window;
  }

  void requireComplete() {
    if (providerSafety == ProviderSafety.PROVIDER_KEYED && options.window.isEmpty()) {
      throw invalid(
          "contract %s is PROVIDER_KEYED, but does not say how long the provider remembers a key; add idempotencyWindow(..)"
              .formatted(name));
    }
  }

  /** {@return how long a lease lasts without renewal} */
  public Duration leaseDuration() {
    return options.lease;
  }

  /** {@return how long a handoff authorizes a send} */
  public Duration sendTimeLimit() {
    return options.sendTimeLimit;
  }

  /** {@return the payload codec of the current version} */
  public PayloadCodec<P> payloadCodec() {
    return payload;
  }

  /** {@return the payload versions that this contract can read} */
  public Set<Integer> versions() {
    Set<Integer> versions = new HashSet<>(options.upgrades.keySet());
    versions.add(version());
    return versions;
  }

  /**
   * {@return a codec that decodes the given version, or empty if the version is not supported}
   *
   * @param payloadVersion the version of a stored payload
   */
  public Optional<PayloadCodec<P>> payloadCodec(int payloadVersion) {
    return payloadVersion == version()
        ? Optional.of(payload)
        : Optional.ofNullable(options.upgrades.get(payloadVersion));
  }

  /** {@return the result codec} */
  public PayloadCodec<R> resultCodec() {
    return result;
  }

  /** {@return whether a successful job has a result; false for {@code Void}} */
  public boolean hasResult() {
    return !result.format().equals(PayloadCodecs.NONE);
  }

  /** Returns the name and version, for example {@code charge-card/1}. */
  @Override
  public String toString() {
    return name + "/" + version();
  }

  private WorkContract<P, R> with(Consumer<Options<P>> change) {
    Options<P> changed = options.copy();
    change.accept(changed);
    if (changed.window.isPresent() && changed.window.get().compareTo(changed.timeout) <= 0) {
      throw invalid(
          "timeout (%s) must be shorter than idempotencyWindow (%s); first call %s"
              .formatted(
                  format(changed.timeout),
                  format(changed.window.get()),
                  changed.window.equals(options.window)
                      ? "idempotencyWindow() with a longer duration"
                      : "timeout() with a shorter duration"));
    }
    return new WorkContract<>(name, payload, result, providerSafety, changed);
  }

  private static <T> PayloadCodec<T> requireValidFormat(PayloadCodec<T> codec, String parameter) {
    if (!FORMAT.matcher(codec.format()).matches()) {
      throw invalid(parameter + " codec format must be 1 to 50 characters from a-z 0-9 -");
    }
    return codec;
  }
}
