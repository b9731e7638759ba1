package dev.handofffence.internal.jdbc;

import dev.handofffence.Problem;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Classifies database failures by SQLSTATE. */
public enum FailureKind {
  /** The server is unreachable, shutting down or out of connections. Retry later. */
  UNAVAILABLE(Problem.STORE_UNAVAILABLE),
  /** The schema is missing or incomplete. */
  SCHEMA_MISSING(Problem.SCHEMA_MISSING),
  /** A grant is missing: the role scripts were not run after the last migration. */
  NOT_GRANTED(Problem.SCHEMA_INCONSISTENT),
  /** A lock timeout, deadlock, serialization failure or canceled statement. Nothing was changed. */
  BUSY(null),
  /** Any other failure, such as a bug or a modified schema. */
  OTHER(null);

  /** Guards against cyclic cause chains. */
  private static final int MAX_CAUSE_DEPTH = 20;

  private static final Set<String> UNAVAILABLE_STATES =
      Set.of(
          "25006", "53300", "53400", "57P01", "57P02", "57P03", "57P05", "3D000", "28000", "28P01");
  private static final Set<String> BUSY_STATES = Set.of("55P03", "40P01", "40001", "57014");

  private final @Nullable Problem problem;

  FailureKind(@Nullable Problem problem) {
    this.problem = problem;
  }

  /** Classifies the first SQLException in the cause chain. Never throws. */
  public static FailureKind of(Throwable failure) {
    try {
      return Stream.iterate(failure, cause -> cause != null, Throwable::getCause)
          .limit(MAX_CAUSE_DEPTH)
          .filter(SQLException.class::isInstance)
          .findFirst()
          .map(sql -> ofState((SQLException) sql))
          .orElse(OTHER);
    } catch (RuntimeException e) { // thrown by an overridden getCause()
      return OTHER;
    }
  }

  /** Returns the problem that stops a worker run, or empty if only one operation is affected. */
  public Optional<Problem> problem() {
    return Optional.ofNullable(problem);
  }

  /**
   * Returns whether one row may have caused the batch to fail. If so, the other rows can be
   * retried.
   */
  public boolean mayConcernOneRow() {
    return this == NOT_GRANTED || this == OTHER;
  }

  boolean lostConnection() {
    return this == UNAVAILABLE || this == OTHER;
  }

  private static FailureKind ofState(SQLException failure) {
    String state = failure.getSQLState();
    if (state == null) {
      // Connection pools give their own timeouts no SQLSTATE.
      return failure instanceof SQLTransientException ? UNAVAILABLE : OTHER;
    } else if (state.startsWith("08") || UNAVAILABLE_STATES.contains(state)) {
      return UNAVAILABLE;
    } else if (state.equals("42P01") || state.equals("3F000") || state.equals("42883")) {
      return SCHEMA_MISSING;
    } else if (state.equals("42501")) {
      return NOT_GRANTED;
    }
    return BUSY_STATES.contains(state) ? BUSY : OTHER;
  }
}
