package dev.handofffence.cli;

import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import java.time.Instant;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Selects Work: one, or all that match. */
final class FilterOptions {

  @Parameters(
      arity = "0..1",
      paramLabel = "KEY",
      description = "The idempotency key that it was accepted with, such as order-4711, or its id.")
  private @Nullable String key;

  @Option(names = "--scope", paramLabel = "NAME", description = "Of this scope.")
  private @Nullable String scope;

  @Option(names = "--state", paramLabel = "STATE", description = "One of ${COMPLETION-CANDIDATES}.")
  private @Nullable WorkState state;

  @Option(names = "--contract", paramLabel = "NAME", description = "Of this contract.")
  private @Nullable String contract;

  @Option(
      names = "--code",
      paramLabel = "CODE",
      description = "With this code, such as provider_503, or reason, such as manual_resolution.")
  private @Nullable String code;

  @Option(
      names = "--since",
      paramLabel = "TIME",
      converter = Times.MomentConverter.class,
      description = "Changed since then: 1h, 2d, or 2026-12-17T08:00:00Z.")
  private @Nullable Instant since;

  /** Whether there is any condition. */
  boolean isGiven() {
    return key != null || isFiltered();
  }

  private boolean isFiltered() {
    return scope != null || state != null || contract != null || code != null || since != null;
  }

  /** Says that nothing matches, and what is often the reason. */
  String nothing() {
    return key == null
        ? "Nothing matches."
        : "No Work has the key or id "
            + key
            + (isFiltered()
                ? " and matches the rest."
                : ". Give the whole key, as it was accepted.");
  }

  /** Whether a key was given that Work of more than one scope has. */
  boolean isKeyOfSeveral(WorkOperator operator, WorkFilter filter) {
    return key != null && scope == null && operator.list(filter, 2).size() > 1;
  }

  /** Returns the filter. A key may look like an id: it is one when there is such a Work. */
  WorkFilter filter(WorkOperator operator) {
    WorkFilter filter = WorkFilter.all();
    filter = scope == null ? filter : filter.withScope(scope);
    filter = state == null ? filter : filter.withState(state);
    filter = contract == null ? filter : filter.withContract(contract);
    filter = code == null ? filter : filter.withCode(code);
    filter = since == null ? filter : filter.changedSince(since);
    if (key == null) {
      return filter;
    }
    UUID id = id(key);
    if (id != null && !operator.list(WorkFilter.byId(id), 1).isEmpty()) {
      return filter.withId(id);
    }
    return filter.withKey(key);
  }

  private static @Nullable UUID id(String text) {
    try {
      return UUID.fromString(text);
    } catch (IllegalArgumentException e) {
      return null;
    }
  }
}
