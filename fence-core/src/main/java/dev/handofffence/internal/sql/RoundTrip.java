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
 * Sends scripts, with their values, as one multi-statement prepared statement: the driver writes
 * Parse, Bind and Execute for each statement and a single Sync, so it is one network round trip.
 * Statements run in order, each with its own snapshot; the first failure skips the rest. On a
 * connection in autocommit mode the whole is one transaction, which commits at the end.
 */
public final class RoundTrip {

  /**
   * The driver reckons with 250 bytes of answer for each statement and puts a Sync of its own after
   * 64,000: on an autocommit connection that would end the transaction in the midst of the trip,
   * and with it every lock and setting.
   */
  public static final int MAX_STATEMENTS = 250;

  /**
   * Trips over many scopes differ in length from one to the next, and the server would keep a plan
   * for each statement of each length and each connection: beyond this they are planned anew, which
   * costs many times what they do.
   */
  public static final int MOST_SCRIPTS_PREPARED = 9;

  /** The driver's own, in executions. */
  private static final int USUAL_THRESHOLD = -1;

  private static final int NEVER = 0;

  /** Most trips are of one. */
  private final List<Part> parts = new ArrayList<>(1);

  private record Part(Script script, Binds binds) {}

  /** Asks one question without values, and returns its rows. */
  public static Rows query(Connection connection, Statement question) throws SQLException {
    return new RoundTrip()
        .add(Script.of(question), new Binds())
        .send(connection, null)
        .of(question);
  }

  public RoundTrip add(Script script, Binds values) {
    parts.add(new Part(script, values));
    return this;
  }

  /**
   * Sends everything and returns the decoder rows, one result per statement that has columns, in
   * order.
   *
   * @param guard lets another thread cancel the statement; null when no other thread may
   * @throws CancellationException when the guard was cancelled before; nothing was sent
   */
  public Results send(Connection connection, @Nullable StatementGuard guard) throws SQLException {
    return send(SqlSession.of(connection), guard);
  }

  /** Sends through the session's jOOQ configuration, if it has one. */
  public Results send(SqlSession session, @Nullable StatementGuard guard) throws SQLException {
    return send(session, guard, parts.size() > MOST_SCRIPTS_PREPARED ? NEVER : USUAL_THRESHOLD);
  }

  /**
   * The same for a trip that is sent for every Work: the server keeps its plans from the first time
   * on. From the driver's fifth, a pool of many connections would parse and plan for long.
   */
  public Results executePrepared(Connection connection) throws SQLException {
    return executePrepared(SqlSession.of(connection), null);
  }

  /** The same with a guard, as in {@link #send}. */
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
    requireOneTrip();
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
    requireOneTrip();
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
    statement.setFetchSize(0); // a default fetch size in the URL would cost a trip per query
    if (threshold != USUAL_THRESHOLD && statement.isWrapperFor(PGStatement.class)) {
      prepareFrom(threshold, statement.unwrap(PGStatement.class));
    }
    bindAll(statement);
  }

  /**
   * Zero on the connection stays: it is for a pooler that cannot follow a prepared statement to
   * another session of the server.
   */
  private static void prepareFrom(int execution, PGStatement statement) throws SQLException {
    if (statement.getPrepareThreshold() != NEVER) {
      statement.setPrepareThreshold(execution);
    }
  }

  private void requireOneTrip() {
    int statements = 0;
    for (int i = 0; i < parts.size(); i++) {
      statements += parts.get(i).script.statements().size();
    }
    if (statements > MAX_STATEMENTS) {
      throw new IllegalStateException(
          statements
              + " statements are too many for one round trip; "
              + MAX_STATEMENTS
              + " are not");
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
      throw new CancellationException("Cancelled before the statement was sent");
    }
  }

  private static void exit(@Nullable StatementGuard guard) {
    if (guard != null) {
      guard.exit();
    }
  }

  private void readAll(PreparedStatement statement, List<Rows> results) throws SQLException {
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
      throw new IllegalStateException("A query came back without rows");
    }
    return rows;
  }
}
