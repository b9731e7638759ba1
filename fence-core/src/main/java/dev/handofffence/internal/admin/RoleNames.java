package dev.handofffence.internal.admin;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The roles of a store, which the host has created; all different.
 *
 * @param owner owns the schema and is the only one with DDL; need not be able to log in
 * @param dispatcher discovers due Work and reads no table
 * @param runtime accepts, runs and cancels Work
 * @param operator decides about suspended Work and changes scopes
 * @param retention removes what is old; empty where nothing is removed
 * @param viewer reads what the operator reads; empty where only operators look
 */
public record RoleNames(
    String owner,
    String dispatcher,
    String runtime,
    String operator,
    Optional<String> retention,
    Optional<String> viewer) {

  /** PostgreSQL cuts longer names off. */
  private static final int LONGEST = 63;

  /**
   * Checks the names.
   *
   * @param owner owns the schema and is the only one with DDL; need not be able to log in
   * @param dispatcher discovers due Work and reads no table
   * @param runtime accepts, runs and cancels Work
   * @param operator decides about suspended Work and changes scopes
   * @param retention removes what is old; empty where nothing is removed
   * @param viewer reads what the operator reads; empty where only operators look
   * @throws FenceException DUR100 when a name is empty or too long, or stands twice
   */
  public RoleNames {
    List<String> all =
        Stream.of(
                Stream.of(owner, dispatcher, runtime, operator),
                retention.stream(),
                viewer.stream())
            .flatMap(names -> names)
            .toList();
    if (all.stream().anyMatch(name -> name.isEmpty() || name.length() > LONGEST)) {
      throw new FenceException(
          Problem.INVALID_REQUEST, "a role name is empty or longer than 63 characters");
    }
    if (Set.copyOf(all).size() < all.size()) {
      throw new FenceException(
          Problem.INVALID_REQUEST, "the same role twice; the roles must differ");
    }
  }

  /**
   * Returns the names without a retention role.
   *
   * @param owner owns the schema and is the only one with DDL; need not be able to log in
   * @param dispatcher discovers due Work and reads no table
   * @param runtime accepts, runs and cancels Work
   * @param operator decides about suspended Work and changes scopes
   */
  public RoleNames(String owner, String dispatcher, String runtime, String operator) {
    this(owner, dispatcher, runtime, operator, Optional.empty(), Optional.empty());
  }

  /**
   * {@return the same names with a retention role}
   *
   * @param role its role
   */
  public RoleNames withRetention(String role) {
    return new RoleNames(owner, dispatcher, runtime, operator, Optional.of(role), viewer);
  }

  /**
   * {@return the same names with a viewer's role}
   *
   * @param role its role
   */
  public RoleNames withViewer(String role) {
    return new RoleNames(owner, dispatcher, runtime, operator, retention, Optional.of(role));
  }
}
