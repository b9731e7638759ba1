package dev.handofffence.store;

import dev.handofffence.FenceException;
import dev.handofffence.internal.validation.Arguments;
import java.util.HashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The names of the restricted PostgreSQL roles of a store. The roles must already exist. Immutable.
 *
 * <pre>{@code
 * DatabaseRoles roles = DatabaseRoles.of("shop_runtime", "shop_dispatcher", "shop_operator");
 * WorkStore.of(ownerDataSource).roles(roles.retention("shop_retention")).deploy();
 * }</pre>
 */
public final class DatabaseRoles {
  /** The maximum length of a PostgreSQL identifier. */
  private static final int MAX_NAME_LENGTH = 63;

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
    Set<String> seen = new HashSet<>();
    for (String name :
        Stream.of(runtime, dispatcher, operator, retention, viewer)
            .filter(Objects::nonNull)
            .toList()) {
      Arguments.length("role name", name, 1, MAX_NAME_LENGTH);
      if (!seen.add(name)) {
        throw Arguments.invalid("roles must be distinct, but " + name + " is used twice");
      }
    }
    this.runtime = runtime;
    this.dispatcher = dispatcher;
    this.operator = operator;
    this.retention = retention;
    this.viewer = viewer;
  }

  /**
   * {@return the three required roles}
   *
   * @param runtime enqueues and runs jobs
   * @param dispatcher polls for due jobs in all scopes; cannot read payloads
   * @param operator inspects, retries, cancels and resolves jobs
   * @throws FenceException DUR100 if a name is empty, longer than 63 characters or used twice
   */
  public static DatabaseRoles of(String runtime, String dispatcher, String operator) {
    return new DatabaseRoles(
        Objects.requireNonNull(runtime, "runtime"),
        Objects.requireNonNull(dispatcher, "dispatcher"),
        Objects.requireNonNull(operator, "operator"),
        null,
        null);
  }

  /**
   * {@return a copy with a retention role}
   *
   * @param role can only purge and erase data, for example with {@link WorkStore#purge}
   * @throws FenceException DUR100 if a name is empty, longer than 63 characters or used twice
   */
  public DatabaseRoles retention(String role) {
    return new DatabaseRoles(
        runtime, dispatcher, operator, Objects.requireNonNull(role, "role"), viewer);
  }

  /**
   * {@return a copy with a viewer role}
   *
   * @param role has read-only access to what the operator role can read
   * @throws FenceException DUR100 if a name is empty, longer than 63 characters or used twice
   */
  public DatabaseRoles viewer(String role) {
    return new DatabaseRoles(
        runtime, dispatcher, operator, retention, Objects.requireNonNull(role, "role"));
  }

  /** {@return the name of the runtime role} */
  public String runtime() {
    return runtime;
  }

  /** {@return the name of the dispatcher role} */
  public String dispatcher() {
    return dispatcher;
  }

  /** {@return the name of the operator role} */
  public String operator() {
    return operator;
  }

  /** {@return the name of the retention role, if there is one} */
  public Optional<String> retention() {
    return Optional.ofNullable(retention);
  }

  /** {@return the name of the viewer role, if there is one} */
  public Optional<String> viewer() {
    return Optional.ofNullable(viewer);
  }
}
