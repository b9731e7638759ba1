package dev.handofffence.cli;

import dev.handofffence.Effect;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkStatus;
import java.time.Instant;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The command-line arguments that select jobs: an optional key or ID, and filters such as {@code
 * --state}.
 */
final class FilterOptions {

  @Parameters(
      arity = "0..1",
      paramLabel = "KEY",
      description = "A job key, such as order-4711, a job ID or a provider key.")
  private @Nullable String key;

  @Option(
      names = "--key-prefix",
      paramLabel = "TEXT",
      description = "Filters by the start of the job key.")
  private @Nullable String keyPrefix;

  @Option(names = "--scope", paramLabel = "NAME", description = "Filters by scope.")
  private @Nullable String scope;

  @Option(
      names = "--state",
      paramLabel = "STATE",
      description = {
        "Filters by state: ${COMPLETION-CANDIDATES}.",
        "Suspended jobs have the state NEEDS_ATTENTION."
      })
  private @Nullable WorkStatus state;

  @Option(
      names = "--effect",
      paramLabel = "EFFECT",
      description = "Filters by whether the effect happened: ${COMPLETION-CANDIDATES}.")
  private @Nullable Effect effect;

  @Option(names = "--contract", paramLabel = "NAME", description = "Filters by contract name.")
  private @Nullable String contract;

  @Option(
      names = "--code",
      paramLabel = "CODE",
      description = "Filters by outcome code (provider_503) or suspend reason (manual_resolution).")
  private @Nullable String code;

  @Option(
      names = "--since",
      paramLabel = "TIME",
      converter = Times.InstantConverter.class,
      description = "Filters by last change, such as 1h, 2d, or 2026-12-17T08:00:00Z.")
  private @Nullable Instant since;

  boolean hasCriteria() {
    return key != null || hasFilterOption();
  }

  private boolean hasFilterOption() {
    return keyPrefix != null
        || scope != null
        || state != null
        || effect != null
        || contract != null
        || code != null
        || since != null;
  }

  String noMatchMessage() {
    return key == null
        ? "No jobs match."
        : "No job has the key or ID "
            + key
            + (hasFilterOption()
                ? " and matches the other filters."
                : ". Keys must match exactly; try --key-prefix.");
  }

  /**
   * Builds the filter. If the KEY argument is the ID or provider key of an existing job, it selects
   * that job. Otherwise, it is treated as a job key.
   */
  WorkFilter filter(WorkOperator operator) {
    WorkFilter filter = WorkFilter.all();
    filter = scope == null ? filter : filter.withScope(scope);
    filter = state == null ? filter : filter.withStatus(state);
    filter = effect == null ? filter : filter.withEffect(effect);
    filter = keyPrefix == null ? filter : filter.withKeyPrefix(keyPrefix);
    filter = contract == null ? filter : filter.withContract(contract);
    filter = code == null ? filter : filter.withCode(code);
    filter = since == null ? filter : filter.changedSince(since);
    if (key == null) {
      return filter;
    }
    UUID id = parseUuid(key);
    if (id != null && !operator.list(WorkFilter.byId(id), 1).isEmpty()) {
      return filter.withId(id);
    }
    return filter.withKey(key);
  }

  private static @Nullable UUID parseUuid(String text) {
    try {
      return UUID.fromString(text);
    } catch (IllegalArgumentException e) {
      return null;
    }
  }
}
