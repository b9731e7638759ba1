package dev.handofffence.console;

import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A user who was authenticated by the application or a proxy. Every user can view the pages, and
 * sees the jobs of all scopes.
 *
 * <p>Immutable, and compared by value.
 */
public final class ConsoleUser {

  private final String name;
  private final Set<Permission> permissions;

  private ConsoleUser(String name, Set<Permission> permissions) {
    this.permissions = Set.copyOf(permissions);
    this.name = name;
  }

  /**
   * Creates a read-only user.
   *
   * @param name the user's name
   * @return a user without additional permissions
   */
  public static ConsoleUser viewer(String name) {
    return new ConsoleUser(name, Set.of());
  }

  /**
   * Creates a user.
   *
   * @param name the user's name
   * @param permissions the permissions in addition to viewing pages; copied
   * @return the user
   */
  public static ConsoleUser of(String name, Set<Permission> permissions) {
    return new ConsoleUser(name, permissions);
  }

  boolean has(Permission permission) {
    return permissions.contains(permission);
  }

  /** {@return the actor recorded for each action, 1 to 200 characters} */
  public String name() {
    return name;
  }

  /** {@return the user's additional permissions} */
  public Set<Permission> permissions() {
    return permissions;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ConsoleUser that
        && name.equals(that.name)
        && permissions.equals(that.permissions);
  }

  @Override
  public int hashCode() {
    return Objects.hash(name, permissions);
  }

  @Override
  public String toString() {
    return "ConsoleUser[name=%s, permissions=%s]".formatted(name, permissions);
  }

  /** A permission in addition to viewing pages. */
  public enum Permission {
    /**
     * Change jobs, schedules, pauses, limits and workers; acknowledge conflicts and failovers; run
     * the diagnostics.
     */
    OPERATE,
    /**
     * Read payloads, results, headers, descriptions, labels, exception messages and stack traces,
     * and search by label.
     */
    READ_PAYLOADS
  }
}
