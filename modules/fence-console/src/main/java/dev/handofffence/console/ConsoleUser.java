package dev.handofffence.console;

import java.util.Set;

/**
 * A user who was authenticated by the application or a proxy. Every user can view the pages.
 *
 * @param name the actor recorded for each action, 1 to 200 characters
 * @param permissions the user's additional permissions
 */
public record ConsoleUser(String name, Set<Permission> permissions) {

  /**
   * Creates a user.
   *
   * @param name the user's name
   * @param permissions the permissions; copied
   */
  public ConsoleUser {
    permissions = Set.copyOf(permissions);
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

  /** A permission in addition to viewing pages. */
  public enum Permission {
    /** Change jobs, schedules, pauses, limits and workers; acknowledge conflicts and failovers. */
    OPERATE,
    /**
     * Read payloads, results, headers, descriptions, labels, exception messages and stack traces,
     * and search by label.
     */
    READ_PAYLOADS
  }

  boolean has(Permission permission) {
    return permissions.contains(permission);
  }
}
