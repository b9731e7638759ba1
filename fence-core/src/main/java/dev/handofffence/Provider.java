package dev.handofffence;

import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.internal.store.TimeLimits;
import dev.handofffence.internal.validation.Arguments;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An external service that jobs call. All contracts that use a provider share its limits and
 * circuit breaker, across all workers (protocol section 4). Immutable; usually declared as a
 * constant.
 *
 * <pre>{@code
 * Provider stripe = Provider.named("stripe")
 *     .limit(Limit.concurrency(20).andRate(100, Duration.ofSeconds(1)))
 *     .limitPerScope(Limit.concurrency(5))
 *     .circuitBreaker(5, Duration.ofSeconds(30));
 * }</pre>
 *
 * <p>When a worker starts, it writes the settings of its contracts' providers to the database. The
 * settings then apply to all workers and to jobs that are already enqueued. To remove a limit or
 * the circuit breaker, declare the provider without that setting.
 *
 * @see WorkContract#provider(Provider)
 */
public final class Provider {

  private final String name;
  private final Limit limit;
  private final Limit limitPerScope;
  private final int failureThreshold;
  private final Duration cooldown;
  private final boolean accountPerScope;

  private Provider(
      String name,
      Limit limit,
      Limit limitPerScope,
      int failureThreshold,
      Duration cooldown,
      boolean accountPerScope) {
    this.name = name;
    this.limit = Objects.requireNonNull(limit, "limit");
    this.limitPerScope = Objects.requireNonNull(limitPerScope, "limitPerScope");
    this.failureThreshold = failureThreshold;
    this.cooldown = cooldown;
    this.accountPerScope = accountPerScope;
  }

  /**
   * Creates a provider without limits or a circuit breaker.
   *
   * @param name 1 to 200 characters from {@code A-Z a-z 0-9 . _ : -}
   * @return the provider
   * @throws FenceException DUR100 if the name is invalid
   */
  public static Provider named(String name) {
    Identifiers.check("provider name", name);
    return new Provider(name, Limit.none(), Limit.none(), 0, Duration.ZERO, false);
  }

  /**
   * Sets the limit for all scopes together. Default: none.
   *
   * @param limit the limit
   * @return a copy with this setting
   */
  public Provider limit(Limit limit) {
    return new Provider(name, limit, limitPerScope, failureThreshold, cooldown, accountPerScope);
  }

  /** {@return the limit for all scopes together} */
  public Limit limit() {
    return limit;
  }

  /**
   * Sets an additional limit that applies to each scope separately. Default: none.
   *
   * @param limitPerScope the limit
   * @return a copy with this setting
   */
  public Provider limitPerScope(Limit limitPerScope) {
    return new Provider(name, limit, limitPerScope, failureThreshold, cooldown, accountPerScope);
  }

  /** {@return the limit for each scope} */
  public Limit limitPerScope() {
    return limitPerScope;
  }

  /**
   * Enables a circuit breaker, which keeps workers from claiming this provider's jobs after
   * consecutive failed sends. A send has failed if it ends in a retry or an ambiguous outcome.
   * After the cooldown, one job runs as a probe. If the probe fails, the cooldown doubles, up to 15
   * minutes. A failed probe does not count toward the job's maximum number of attempts. Default: no
   * circuit breaker.
   *
   * @param failureThreshold the number of consecutive failures, 1 to 10,000
   * @param cooldown the time until the first probe, 100 ms to 15 minutes
   * @return a copy with this setting
   * @throws FenceException DUR100 if a value is out of range
   */
  public Provider circuitBreaker(int failureThreshold, Duration cooldown) {
    Arguments.between("failureThreshold", failureThreshold, 1, 10_000);
    Arguments.between("cooldown", cooldown, Duration.ofMillis(100), TimeLimits.MAX_COOLDOWN);
    return new Provider(name, limit, limitPerScope, failureThreshold, cooldown, accountPerScope);
  }

  /**
   * Declares that each scope has its own account at the provider. The circuit breaker and {@link
   * WorkExit#throttled} then delay only the jobs of the affected scope. Default: one shared
   * account.
   *
   * @return a copy with this setting
   */
  public Provider accountPerScope() {
    return new Provider(name, limit, limitPerScope, failureThreshold, cooldown, true);
  }

  /** {@return the provider name} */
  public String name() {
    return name;
  }

  /** {@return the number of failures that opens the circuit, or 0 without a circuit breaker} */
  public int failureThreshold() {
    return failureThreshold;
  }

  /** {@return the time until the first probe, or zero without a circuit breaker} */
  public Duration cooldown() {
    return cooldown;
  }

  /** {@return whether each scope has its own account} */
  public boolean hasAccountPerScope() {
    return accountPerScope;
  }

  private List<Object> settings() {
    return List.of(name, limit, limitPerScope, failureThreshold, cooldown, accountPerScope);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Provider that && settings().equals(that.settings());
  }

  @Override
  public int hashCode() {
    return settings().hashCode();
  }

  /** Returns the name. */
  @Override
  public String toString() {
    return name;
  }
}
