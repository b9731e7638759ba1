package dev.handofffence;

import dev.handofffence.internal.store.TimeLimits;
import dev.handofffence.internal.validation.Arguments;
import java.time.Duration;
import java.util.Objects;

/**
 * The implementation of {@link Provider}. A {@code failureThreshold} of 0 means that no circuit
 * breaker is declared.
 */
record DefaultProvider(
    String name,
    Limit limit,
    Limit limitPerScope,
    int failureThreshold,
    Duration cooldown,
    boolean hasAccountPerScope)
    implements Provider {

  DefaultProvider {
    Objects.requireNonNull(limit, "limit");
    Objects.requireNonNull(limitPerScope, "limitPerScope");
  }

  @Override
  public Provider limit(Limit limit) {
    requireOneLimit("limit", this.limit, limit);
    return new DefaultProvider(
        name, limit, limitPerScope, failureThreshold, cooldown, hasAccountPerScope);
  }

  @Override
  public Provider limitPerScope(Limit limitPerScope) {
    requireOneLimit("limitPerScope", this.limitPerScope, limitPerScope);
    return new DefaultProvider(
        name, limit, limitPerScope, failureThreshold, cooldown, hasAccountPerScope);
  }

  @Override
  public Provider circuitBreaker(int failureThreshold, Duration cooldown) {
    Arguments.between("failureThreshold", failureThreshold, 1, 10_000);
    Arguments.between("cooldown", cooldown, Duration.ofMillis(100), TimeLimits.MAX_COOLDOWN);
    return new DefaultProvider(
        name, limit, limitPerScope, failureThreshold, cooldown, hasAccountPerScope);
  }

  @Override
  public Provider accountPerScope() {
    return new DefaultProvider(name, limit, limitPerScope, failureThreshold, cooldown, true);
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

  @Override
  public String toString() {
    return name;
  }
}
