package dev.handofffence.console;

import java.util.Set;

/**
 * A user who was authenticated by the application or a proxy. Every user can view the pages, and
 * sees the jobs of all scopes.
 *
 * <p>Immutable, and compared by value.
 */
public sealed interface ConsoleUser permits DefaultConsoleUser {

  /**
   * Creates a read-only user.
   *
   * @param name the user's name
   * @return a user without additional permissions
   */
  static ConsoleUser viewer(String name) {
    return new DefaultConsoleUser(name, Set.of());
  }

  /**
   * Creates a user.
   *
   * @param name the user's name
   * @param permissions the permissions in addition to viewing pages; copied
   * @return the user
   */
  static ConsoleUser of(String name, Set<Permission> permissions) {
    return new DefaultConsoleUser(name, permissions);
  }

  /**
   * {@return whether the user has a permission}
   *
   * @param permission the permission
   */
  boolean has(Permission permission);

  /** {@return the actor recorded for each action, 1 to 200 characters} */
  String name();

  /** {@return the user's additional permissions} */
  Set<Permission> permissions();

  /** A permission in addition to viewing pages. */
  enum Permission {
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
