package dev.handofffence.spring;

import static java.util.Objects.requireNonNullElse;

import dev.handofffence.FenceException;
import dev.handofffence.Limit;
import dev.handofffence.Provider;
import dev.handofffence.WorkDefinition;
import java.time.Duration;
import java.util.Collection;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;

/**
 * The limits of a provider. They are configured under {@code fence.providers.NAME}. Omitted values
 * default to those declared in the code.
 *
 * @param limit Limit for all scopes together.
 * @param limitPerScope Limit for each scope.
 */
record ProviderSettings(
    @DefaultValue LimitSettings limit, @DefaultValue LimitSettings limitPerScope) {

  /**
   * A concurrency limit and a rate limit. Both apply to the total across all workers.
   *
   * @param concurrency Maximum number of the provider's jobs that workers may own at the same time.
   * @param rate Maximum number of attempts per period.
   * @param period Period of the rate. Defaults to the period declared in the code, or to 1 s if the
   *     code declares no rate.
   */
  record LimitSettings(
      @Nullable Integer concurrency, @Nullable Integer rate, @Nullable Duration period) {

    /**
     * Returns the limit declared in the code, with each configured value replacing the declared
     * one. In a {@link Limit}, a maximum of 0 means that there is no such limit.
     */
    Limit applyTo(Limit declared) {
      Limit result =
          concurrency == null && declared.maxConcurrency() == 0
              ? Limit.none()
              : Limit.concurrency(requireNonNullElse(concurrency, declared.maxConcurrency()));
      boolean declaresRate = declared.maxPerPeriod() > 0;
      if (rate == null && period == null && !declaresRate) {
        return result;
      }
      return result.andRate(
          requireNonNullElse(rate, declared.maxPerPeriod()),
          requireNonNullElse(period, declaresRate ? declared.period() : Duration.ofSeconds(1)));
    }
  }

  /**
   * Returns the argument for {@code Worker.Builder.mergeProvider}: a provider with only a name and
   * limits. The limits are those that the definitions' contracts declare for that provider, if any,
   * with the configured values applied.
   */
  Provider applyTo(String name, Collection<WorkDefinition<?, ?>> definitions) {
    try {
      Provider declared =
          definitions.stream()
              .flatMap(definition -> definition.contract().provider().stream())
              .filter(provider -> provider.name().equals(name))
              .findAny()
              .orElseGet(() -> Provider.named(name));
      return Provider.named(name)
          .limit(limit.applyTo(declared.limit()))
          .limitPerScope(limitPerScope.applyTo(declared.limitPerScope()));
    } catch (FenceException e) {
      throw new InvalidConfigurationPropertyValueException(
          "fence.providers." + name, this, e.getMessage());
    }
  }
}
