package dev.handofffence.internal.sql;

import static java.util.Map.entry;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.util.Map;
import java.util.Optional;
import org.jooq.exception.DataAccessException;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.PSQLException;

/**
 * Turns the driver's failures into exceptions with fixed texts. SQLSTATE decides, never the
 * server's message, which stays in the cause.
 */
public final class SqlFailure {

  private static final String LOGINS =
      "log in as the role that was granted for this service, and run"
          + " db/roles/grant-roles.sql after every migration";

  /** Meaning of an SQLSTATE for a store, and what to do: the one home of these texts. */
  private static final Map<String, String> MEANINGS =
      Map.ofEntries(
          entry("25006", "the server or the transaction is read-only: connect to the primary"),
          entry("25P02", "the transaction has failed before: roll it back"),
          entry("28000", "the role does not exist, may not log in, or pg_hba.conf refuses it"),
          entry("28P01", "the password or the role is wrong"),
          entry("3D000", "the database does not exist"),
          entry("3F000", "the durable schema is missing: apply the Flyway migrations"),
          entry("40001", "roll back and run the whole transaction again"),
          entry("40P01", "a deadlock: roll back and run the whole transaction again"),
          entry("42501", "the login lacks a privilege: " + LOGINS),
          entry(
              "42P01", "the durable schema is missing or incomplete: apply the Flyway migrations"),
          entry("53300", "the server has no connection left"),
          entry("55P03", "a lock was not available within lock_timeout: try again"),
          entry("57014", "the statement was cancelled, by statement_timeout or by a request"),
          entry("57P01", "the server ended the session"),
          entry("57P02", "the server crashed"),
          entry("57P03", "the server is starting or stopping"));

  private SqlFailure() {}

  /**
   * Returns the exception for a statement that failed: DUR103 when the connection is lost,
   * otherwise one that carries the driver's.
   *
   * @param operation what failed, such as "Accepting Work"
   */
  public static RuntimeException ofStatement(String operation, SQLException failure) {
    String state = String.valueOf(failure.getSQLState());
    if (state.startsWith("08") || state.startsWith("57P")) {
      return unavailable(detail(failure), failure);
    }
    return ofAny(operation, failure);
  }

  /** As {@link #ofStatement}, but a lost connection too keeps its SQLSTATE in the exception. */
  public static DataAccessException ofAny(String operation, SQLException failure) {
    String state = String.valueOf(failure.getSQLState());
    return failed(
        operation,
        state,
        MEANINGS.getOrDefault(state, "the cause has the server's message"),
        failure);
  }

  /**
   * Returns the exception for a login that lacks a privilege.
   *
   * @param logins those that the store was set up for, with their services
   */
  public static DataAccessException ofUnknownRole(
      String operation, String logins, SQLException failure) {
    return failed(
        operation, "42501", "the login is none that the store was set up for: " + logins, failure);
  }

  private static DataAccessException failed(
      String operation, String state, String meaning, SQLException failure) {
    return new DataAccessException(
        operation + " failed with SQLSTATE " + state + ", " + meaning + ".", failure);
  }

  /** Returns the exception for a step of the owner's that another role tried: 42501. */
  public static DataAccessException ofNonOwner(String operation, SQLException failure) {
    return failed(
        operation,
        "42501",
        "the connection does not act as the role that owns the schema: log in as a member of it and"
            + " say so in the JDBC URL, options=-c%20role=<owner>",
        failure);
  }

  /**
   * Returns the exception for a script of ours that refused, with the script's own text and hint.
   * They name what the caller named, and objects of our schema; any other error's text stays in the
   * cause.
   */
  public static RuntimeException ofScript(String operation, SQLException failure) {
    return refusal(failure)
        .<RuntimeException>map(
            text ->
                new DataAccessException(
                    operation
                        + " failed with SQLSTATE "
                        + failure.getSQLState()
                        + ". "
                        + text
                        + ".",
                    failure))
        .orElseGet(() -> ofStatement(operation, failure));
  }

  /** An error is the script's when RAISE reported it in the anonymous block that was sent. */
  private static Optional<String> refusal(SQLException failure) {
    if (!(failure instanceof PSQLException server)) {
      return Optional.empty();
    }
    return Optional.ofNullable(server.getServerErrorMessage())
        .filter(error -> "exec_stmt_raise".equals(error.getRoutine()))
        .filter(error -> isAnonymousBlock(error.getWhere()))
        .map(
            error ->
                error.getHint() == null
                    ? error.getMessage()
                    : error.getMessage() + ". " + error.getHint());
  }

  /** Not a trigger of the application's, which would be further down. */
  private static boolean isAnonymousBlock(@Nullable String where) {
    return where != null && where.contains("inline_code_block") && !where.contains("\n");
  }

  /** Returns the exception for a data source that gave no connection. */
  public static FenceException ofConnecting(Exception failure) {
    return "42501".equals(sqlState(failure))
        ? unavailable("SQLSTATE 42501, the role has no CONNECT privilege on the database", failure)
        : unavailable(detail(failure), failure);
  }

  private static FenceException unavailable(String observed, Exception failure) {
    return new FenceException(Problem.STORE_UNAVAILABLE, observed, failure);
  }

  /** Returns what a failure of the store means, by its SQLSTATE: a fixed text. */
  public static String detail(Throwable failure) {
    String state = sqlState(failure);
    if (state == null) {
      return failure instanceof SQLTransientException
          ? "the pool gave no connection in time: all were in use, or the server did not answer"
          : "the data source gave no connection; is the JDBC URL right";
    }
    return "SQLSTATE "
        + state
        + ", "
        + MEANINGS.getOrDefault(state, "the connection failed or was lost");
  }

  /** Pools wrap the driver's exception in their own. */
  private static @Nullable String sqlState(@Nullable Throwable failure) {
    for (Throwable t = failure; t != null; t = t.getCause()) {
      if (t instanceof SQLException sql && sql.getSQLState() != null) {
        return sql.getSQLState();
      }
    }
    return null;
  }
}
