package dev.handofffence.internal.sql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import org.jooq.Configuration;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.PGStatement;

/**
 * Executes scripts as one multi-statement prepared statement. The driver sends Parse, Bind and
 * Execute for each statement, followed by a single Sync, so this takes one network round trip.
 *
 * <p>Statements run in order, each with its own snapshot, and the first failure skips the rest. In
 * autocommit mode they form one transaction.
 */
public final class RoundTrip {

  /**
   * The driver estimates 250 response bytes per statement and inserts a Sync after 64,000. In
   * autocommit mode, that would commit early and release all locks and local settings.
   */
  public static final int MAX_STATEMENTS = 250;

  /**
   * Longer round trips are not prepared on the server, which would otherwise cache plans for every
   * combination of length and connection.
   */
  public static final int MAX_PREPARED_SCRIPTS = 9;

  /** Leaves the driver's {@code prepareThreshold} unchanged. */
  private static final int DEFAULT_THRESHOLD = -1;

  private static final int NEVER = 0;

  private final List<Part> parts = new ArrayList<>(1);

  private record Part(Script script, Binds binds) {}

  /** Executes one query without parameters. */
  public static Rows query(Connection connection, Statement query) throws SQLException {
    return query(connection, query, new Binds());
  }

  public static Rows query(Connection connection, Statement query, Binds binds)
      throws SQLException {
    return execute(connection, Script.of(query), binds).of(query);
  }

  /** Executes one script that cannot be canceled. */
  public static Results execute(Connection connection, Script script, Binds binds)
      throws SQLException {
    return new RoundTrip().add(script, binds).send(connection, null);
  }

  public RoundTrip add(Script script, Binds values) {
    parts.add(new Part(script, values));
    return this;
  }

  /**
   * Executes all statements.
   *
   * @param guard allows cancellation from another thread; may be null
   * @throws CancellationException if the guard is already canceled, in which case nothing is sent
   */
  public Results send(Connection connection, @Nullable StatementGuard guard) throws SQLException {
    return send(SqlSession.of(connection), guard);
  }

  /** Sends through the session's jOOQ configuration, if it has one. */
  public Results send(SqlSession session, @Nullable StatementGuard guard) throws SQLException {
    return send(session, guard, parts.size() > MAX_PREPARED_SCRIPTS ? NEVER : DEFAULT_THRESHOLD);
  }

  /**
   * Executes all statements and prepares them on the server on first use. Intended for hot paths:
   * the driver's default waits for the fifth execution on each connection.
   */
  public Results executePrepared(Connection connection) throws SQLException {
    return executePrepared(SqlSession.of(connection), null);
  }

  /** Like {@link #executePrepared(Connection)}, with a session and a cancellation guard. */
  public Results executePrepared(SqlSession session, @Nullable StatementGuard guard)
      throws SQLException {
    return send(session, guard, 1);
  }

  private Results send(SqlSession session, @Nullable StatementGuard guard, int threshold)
      throws SQLException {
    List<Rows> results = new ArrayList<>(4);

    if (!sendThroughJooq(session, guard, threshold, results)) {
      send(session.connection(), guard, threshold, results);
    }
    return new Results(results);
  }

  private void send(
      Connection connection, @Nullable StatementGuard guard, int threshold, List<Rows> results)
      throws SQLException {
    checkStatementCount();
    try (PreparedStatement statement = connection.prepareStatement(text())) {
      prepare(statement, threshold);
      enter(statement, guard);
      try {
        statement.execute();
      } finally {
        exit(guard);
      }
      readAll(statement, results);
    }
  }

  /** Returns false when nothing was sent. */
  private boolean sendThroughJooq(
      SqlSession session, @Nullable StatementGuard guard, int threshold, List<Rows> results)
      throws SQLException {
    Configuration jooq = session.jooq();
    if (jooq == null) {
      return false;
    }
    checkStatementCount();
    String sql = text();
    try (PreparedStatement statement = session.connection().prepareStatement(sql)) {
      JooqExecution.Action before =
          () -> {
            prepare(statement, threshold); // binds again, with types that need no extra round trip
            enter(statement, guard);
          };
      JooqExecution.Action after =
          () -> {
            exit(guard);
            readAll(statement, results);
          };
      return new JooqExecution(statement, sql, before, after, () -> exit(guard))
          .execute(jooq, values());
    } finally {
      exit(guard);
    }
  }

  private Object[] values() {
    return parts.stream()
        .flatMap(part -> part.script.parameters().stream().map(part.binds::get))
        .toArray();
  }

  private void prepare(PreparedStatement statement, int threshold) throws SQLException {
    statement.setFetchSize(0); // a default fetch size in the URL would add round trips
    if (threshold != DEFAULT_THRESHOLD && statement.isWrapperFor(PGStatement.class)) {
      setPrepareThreshold(threshold, statement.unwrap(PGStatement.class));
    }
    bindAll(statement);
  }

  /** Respects {@code prepareThreshold=0}, which some connection poolers require. */
  private static void setPrepareThreshold(int threshold, PGStatement statement)
      throws SQLException {
    if (statement.getPrepareThreshold() != NEVER) {
      statement.setPrepareThreshold(threshold);
    }
  }

  private void checkStatementCount() {
    int statements = 0;
    for (int i = 0; i < parts.size(); i++) {
      statements += parts.get(i).script.statements().size();
    }
    if (statements > MAX_STATEMENTS) {
      throw new IllegalStateException(
          statements
              + " statements are too many for one round trip; the maximum is "
              + MAX_STATEMENTS);
    }
  }

  private String text() {
    if (parts.size() == 1) {
      return parts.get(0).script.text();
    }
    return String.join(";\n", parts.stream().map(part -> part.script.text()).toList());
  }

  private void bindAll(PreparedStatement statement) throws SQLException {
    int index = 1;
    for (int i = 0; i < parts.size(); i++) {
      Part part = parts.get(i);
      for (String parameter : part.script.parameters()) {
        part.binds.bind(statement, index++, parameter);
      }
    }
  }

  private static void enter(PreparedStatement statement, @Nullable StatementGuard guard)
      throws SQLException {
    if (guard != null && !guard.enter(statement.getConnection().unwrap(PGConnection.class))) {
      throw new CancellationException("Canceled before the statement was sent");
    }
  }

  private static void exit(@Nullable StatementGuard guard) {
    if (guard != null) {
      guard.exit();
    }
  }

  private void readAll(PreparedStatement statement, List<Rows> results) throws SQLException {
    Replication.requireConfirmed(statement.getWarnings());
    for (int i = 0; i < parts.size(); i++) {
      for (Statement sent : parts.get(i).script.statements()) {
        RowDecoder decoder = sent.rows();
        if (decoder != null) {
          results.add(decoder.decode(requireRows(statement.getResultSet())));
        }
        statement.getMoreResults();
      }
    }
    if (statement.getResultSet() != null || statement.getUpdateCount() != -1) {
      throw new IllegalStateException("More results than statements");
    }
  }

  private static ResultSet requireRows(@Nullable ResultSet rows) {
    if (rows == null) {
      throw new IllegalStateException("A query returned no result set");
    }
    return rows;
  }
}
