package dev.handofffence;

import dev.handofffence.internal.store.TimeLimits;
import dev.handofffence.internal.validation.Arguments;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link Provider}. */
final class DefaultProvider implements Provider {

  private final String name;
  private final Limit limit;
  private final Limit limitPerScope;
  private final int failureThreshold;
  private final Duration cooldown;
  private final boolean accountPerScope;

  DefaultProvider(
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

  @Override
  public Provider limit(Limit limit) {
    requireOneLimit("limit", this.limit, limit);
    return new DefaultProvider(
        name, limit, limitPerScope, failureThreshold, cooldown, accountPerScope);
  }

  @Override
  public Limit limit() {
    return limit;
  }

  @Override
  public Provider limitPerScope(Limit limitPerScope) {
    requireOneLimit("limitPerScope", this.limitPerScope, limitPerScope);
    return new DefaultProvider(
        name, limit, limitPerScope, failureThreshold, cooldown, accountPerScope);
  }

  @Override
  public Limit limitPerScope() {
    return limitPerScope;
  }

  @Override
  public Provider circuitBreaker(int failureThreshold, Duration cooldown) {
    Arguments.between("failureThreshold", failureThreshold, 1, 10_000);
    Arguments.between("cooldown", cooldown, Duration.ofMillis(100), TimeLimits.MAX_COOLDOWN);
    return new DefaultProvider(
        name, limit, limitPerScope, failureThreshold, cooldown, accountPerScope);
  }

  @Override
  public Provider accountPerScope() {
    return new DefaultProvider(name, limit, limitPerScope, failureThreshold, cooldown, true);
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public int failureThreshold() {
    return failureThreshold;
  }

  @Override
  public Duration cooldown() {
    return cooldown;
  }

  @Override
  public boolean hasAccountPerScope() {
    return accountPerScope;
  }

  private static void requireOneLimit(String name, Limit earlier, Limit limit) {
    Objects.requireNonNull(limit, name);
    if (!earlier.equals(Limit.none()) && !earlier.equals(limit)) {
      throw Arguments.invalid(
          name
              + " is already "
              + earlier
              + ", which would be lost; give it only once, and combine limits with andRate()");
    }
  }

  private List<Object> settings() {
    return List.of(name, limit, limitPerScope, failureThreshold, cooldown, accountPerScope);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof DefaultProvider that && settings().equals(that.settings());
  }

  @Override
  public int hashCode() {
    return settings().hashCode();
  }

  @Override
  public String toString() {
    return name;
  }
}
