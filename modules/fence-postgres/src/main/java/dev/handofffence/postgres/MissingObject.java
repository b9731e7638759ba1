package dev.handofffence.postgres;

import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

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
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(100) // a chain of causes can be cyclic
        .filter(SQLException.class::isInstance)
        .map(cause -> MESSAGE.matcher(String.valueOf(cause.getMessage())))
        .filter(Matcher::lookingAt)
        .findFirst()
        .map(MissingObject::of);
  }

  private static MissingObject of(Matcher message) {
    String identifier = '"' + message.group(2).replace("\"", "\"\"") + '"';
    return new MissingObject(message.group(1).equals("role"), identifier);
  }
}
