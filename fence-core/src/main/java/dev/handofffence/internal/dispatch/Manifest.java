package dev.handofffence.internal.dispatch;

import dev.handofffence.Limit;
import dev.handofffence.Problem;
import dev.handofffence.Provider;
import dev.handofffence.WorkContract;
import dev.handofffence.internal.claim.Leases;
import dev.handofffence.internal.jdbc.StoreConnection;
import dev.handofffence.internal.loop.HealthIssue;
import dev.handofffence.internal.loop.LoopContext;
import dev.handofffence.internal.loop.Registrations;
import dev.handofffence.internal.loop.WorkerConfig;
import dev.handofffence.internal.schedule.Scheduler;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A worker's manifest: the providers and schedules that its code declares (protocol, "Manifests").
 * Each entry is a kind, a name and a value, separated by spaces, such as {@code contract charge
 * stripe}.
 *
 * <p>This class stores the entries about providers. While a live worker lists another value for the
 * same name, as in a rolling deployment, the store keeps that one. This class then tries again
 * later, and reports the entries that are not in effect. It also has the {@link HandlerManifest}
 * store which contracts have a reconciler or a completion callback. Only {@link #issue} is
 * thread-safe.
 */
public final class Manifest {
  private static final Logger LOG = LoggerFactory.getLogger(Manifest.class);
  private static final Duration CHECK_INTERVAL = Duration.ofMinutes(1);

  /** The end of the entry of a contract that declares no provider. */
  private static final String NO_PROVIDER = " -";

  private final Leases leases;
  private final Scheduler recurringJobs;
  private final HandlerManifest handlers;
  private final List<String> providerEntries;
  private volatile List<String> providersNotInEffect = List.of();
  private long nextCheckAt = System.nanoTime();
  private Optional<HealthIssue> logged = Optional.empty();

  public Manifest(LoopContext context, HandlerManifest handlers) {
    this.leases = context.leases();
    this.recurringJobs = context.config().scheduler();
    this.handlers = handlers;
    // The store protects an entry from being replaced only while a live worker's heartbeat lists
    // it, and runOnce sends no heartbeat. Suppose that one runOnce call has stored a contract's
    // provider, and another declares that contract without one. The second call would remove the
    // provider and its limits, so runOnce leaves out the entries that name no provider.
    this.providerEntries =
        ofProviders(context.config().registrations()).stream()
            .filter(entry -> context.isBackground() || !entry.endsWith(NO_PROVIDER))
            .toList();
  }

  /** Returns all entries of a worker, which its heartbeat stores in {@code durable.worker}. */
  public static String[] of(WorkerConfig config) {
    return Stream.concat(
            ofProviders(config.registrations()).stream(), config.scheduler().manifest().stream())
        .toArray(String[]::new);
  }

  private static Set<String> ofProviders(Registrations registrations) {
    Set<String> manifest = new HashSet<>();
    for (WorkContract<?, ?> contract : registrations.contracts()) {
      Provider provider = registrations.providers().get(contract.name());
      if (provider == null) {
        manifest.add("contract " + contract.name() + NO_PROVIDER);
      } else {
        manifest.add("contract " + contract.name() + " " + provider.name());
        manifest.add("provider " + provider.name() + " " + json(provider));
      }
    }
    return manifest;
  }

  /**
   * Returns a provider's settings as JSON, with the column names of {@code durable.provider} as
   * keys. Manifest entries are compared as text, so the format must not change. Otherwise, workers
   * of different releases would seem to disagree about the same settings.
   */
  private static String json(Provider provider) {
    return "{%s,%s,\"failure_threshold\":%s,\"cooldown\":\"%s\",\"account_per_scope\":%s}"
        .formatted(
            json("", provider.limit()),
            json("scope_", provider.limitPerScope()),
            provider.failureThreshold(),
            provider.cooldown(),
            provider.hasAccountPerScope());
  }

  private static String json(String prefix, Limit limit) {
    return "\"%1$sconcurrency\":%2$s,\"%1$srate\":%3$s,\"%1$speriod\":\"%4$s\""
        .formatted(prefix, limit.maxConcurrency(), limit.maxPerPeriod(), limit.period());
  }

  /**
   * Stores the providers, and which contracts have a reconciler or a completion callback, if that
   * is due, and logs a new disagreement. Call before a claim.
   */
  void update(StoreConnection runtime) throws SQLException {
    if (nextCheckAt - System.nanoTime() <= 0 && !providerEntries.isEmpty()) {
      providersNotInEffect = runtime.execute(c -> leases.declareProviders(c, providerEntries));
      nextCheckAt =
          System.nanoTime()
              + (providersNotInEffect.isEmpty() ? CHECK_INTERVAL : Scheduler.MANIFEST_RETRY_DELAY)
                  .toNanos();
    }
    Optional<HealthIssue> issue = issue();
    if (!issue.equals(logged)) {
      issue.ifPresent(
          found -> LOG.warn("The worker's configuration is not in effect: {}", found.text()));
      logged = issue;
    }
    handlers.update(runtime);
  }

  /** Returns the entries about providers and schedules that are not in effect, if any. */
  Optional<HealthIssue> issue() {
    List<String> schedulesNotInEffect = recurringJobs.entriesNotInEffect();
    if (providersNotInEffect.isEmpty() && schedulesNotInEffect.isEmpty()) {
      return Optional.empty();
    }
    String subjects =
        Stream.concat(providersNotInEffect.stream(), schedulesNotInEffect.stream())
            .map(entry -> entry.substring(0, entry.lastIndexOf(' ')))
            .collect(Collectors.joining(", "));
    return Optional.of(
        new HealthIssue(Problem.CONFIGURATION_NOT_IN_EFFECT, "the store differs in " + subjects));
  }
}
