package dev.handofffence.postgres;

import java.sql.SQLException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A role or database that a migration names, for example in a {@code GRANT}. An administrator has
 * created it on the real server, but a temporary server lacks it.
 *
 * @param isRole true for a role, and false for a database
 * @param identifier the name, quoted for SQL
 */
public record MissingObject(boolean isRole, String identifier) {

  /**
   * The most objects to create for one set of migrations. The migrations are run again after each
   * object is created.
   */
  public static final int LIMIT = 100;

  /** PostgreSQL reports the name of a missing object only in the text of its message. */
  private static final Pattern MESSAGE =
      Pattern.compile("ERROR: (role|database) \"(.+)\" does not exist");

  /** Returns the object whose absence caused a failure, if there is one. */
  public static Optional<MissingObject> causing(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      Matcher missing = MESSAGE.matcher(String.valueOf(cause.getMessage()));
      if (cause instanceof SQLException && missing.lookingAt()) {
        String identifier = '"' + missing.group(2).replace("\"", "\"\"") + '"';
        return Optional.of(new MissingObject(missing.group(1).equals("role"), identifier));
      }
    }
    return Optional.empty();
  }
}
