package dev.handofffence.console;

import java.util.Set;

/**
 * A person who looks at the console. The application, or whatever stands before the console, knows
 * who that is.
 *
 * @param name recorded with each decision, 1 to 200 characters
 * @param rights beyond seeing the pages
 */
public record ConsoleUser(String name, Set<Permission> rights) {

  /** Copies the rights. */
  public ConsoleUser {
    rights = Set.copyOf(rights);
  }

  /** Returns a person who sees the pages and nothing else. */
  public static ConsoleUser viewer(String name) {
    return new ConsoleUser(name, Set.of());
  }

  /** Rights of a person beyond seeing the pages. */
  public enum Permission {
    /** Decide about Work, and drain workers. */
    OPERATE,
    /** Read payloads, results and headers. */
    READ_PAYLOADS
  }

  boolean may(Permission right) {
    return rights.contains(right);
  }
}
