package dev.handofffence.store;

import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Names of database roles that exist, one for each service. Immutable. */
public final class DatabaseRoles {

  private final String runtime;
  private final String dispatcher;
  private final String operator;
  private final @Nullable String retention;
  private final @Nullable String viewer;

  private DatabaseRoles(
      String runtime,
      String dispatcher,
      String operator,
      @Nullable String retention,
      @Nullable String viewer) {
    this.runtime = runtime;
    this.dispatcher = dispatcher;
    this.operator = operator;
    this.retention = retention;
    this.viewer = viewer;
  }

  /**
   * Returns three roles.
   *
   * @param runtime accepts and runs Work
   * @param dispatcher looks for Work in all scopes and reads none
   * @param operator decides about Work
   */
  public static DatabaseRoles of(String runtime, String dispatcher, String operator) {
    return new DatabaseRoles(
        Objects.requireNonNull(runtime, "runtime"),
        Objects.requireNonNull(dispatcher, "dispatcher"),
        Objects.requireNonNull(operator, "operator"),
        null,
        null);
  }

  /** Adds the role that removes what ended long ago. */
  public DatabaseRoles retention(String role) {
    return new DatabaseRoles(
        runtime, dispatcher, operator, Objects.requireNonNull(role, "role"), viewer);
  }

  /** Adds a role that reads what the operator reads, and changes nothing. */
  public DatabaseRoles viewer(String role) {
    return new DatabaseRoles(
        runtime, dispatcher, operator, retention, Objects.requireNonNull(role, "role"));
  }

  public String runtime() {
    return runtime;
  }

  public String dispatcher() {
    return dispatcher;
  }

  public String operator() {
    return operator;
  }

  public Optional<String> retention() {
    return Optional.ofNullable(retention);
  }

  public Optional<String> viewer() {
    return Optional.ofNullable(viewer);
  }
}
