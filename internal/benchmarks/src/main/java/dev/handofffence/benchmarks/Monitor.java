package dev.handofffence.benchmarks;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/**
 * Reads PostgreSQL's statistics during a benchmark. It connects as the superuser, so that its own
 * queries are not counted as the application's.
 */
final class Monitor implements AutoCloseable {

  /**
   * The FROM and WHERE clauses that select the statements of the benchmarked application. Its role
   * has the same name as the database. Utility statements such as COMMIT are excluded, because
   * pg_stat_statements undercounts them when they run as prepared statements.
   */
  private static final String FROM_APPLICATION_STATEMENTS =
      " FROM pg_stat_statements WHERE toplevel AND userid = current_database()::text::regrole"
          + " AND query !~* '^ *(begin|commit|rollback|savepoint|release|set|show)'";

  private final Connection connection;
  private final DSLContext db;

  Monitor(Database database) throws SQLException {
    this.connection = database.connectAsSuperuser();
    this.db = DSL.using(connection, SQLDialect.POSTGRES);
  }

  void resetStatements() {
    db.execute("SELECT pg_stat_statements_reset(current_database()::text::regrole::oid)");
  }

  /** Counts the executions of statements that match an ILIKE pattern. */
  double countStatements(String pattern) {
    return db.fetchSingle(
            "SELECT coalesce(sum(calls), 0)"
                + FROM_APPLICATION_STATEMENTS
                + " AND replace(query, chr(34), '') ILIKE ?",
            pattern)
        .get(0, double.class);
  }

  /** Returns the cost per job of each statement, as CSV. */
  String profile(int jobs) {
    String columns =
        """
        SELECT round(calls::numeric / {0}, 2) AS calls, round(total_exec_time::numeric / {0}, 3) AS ms,
          round((shared_blks_hit + shared_blks_read)::numeric / {0}, 1) AS buffers,
          round(wal_bytes / {0}) AS wal_bytes, regexp_replace(query, '\\s+', ' ', 'g') AS query
        """;
    return db.fetch(
            columns + FROM_APPLICATION_STATEMENTS + " ORDER BY total_exec_time DESC",
            DSL.inline(jobs))
        .formatCSV();
  }

  /**
   * Returns the CPU time of the PostgreSQL processes that are currently running. Returns NaN if
   * this JVM cannot inspect them, for example because the server is remote.
   */
  double serverCpuMillis() {
    return ProcessHandle.of(db.fetchSingle("SELECT pg_backend_pid()").get(0, long.class))
        .filter(backend -> backend.info().command().orElse("").contains("postgres"))
        .flatMap(ProcessHandle::parent)
        .map(postmaster -> postmaster.children().mapToDouble(Monitor::cpuMillis).sum())
        .orElse(Double.NaN);
  }

  static double cpuMillis(ProcessHandle process) {
    return process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos() / 1e6;
  }

  /** Waits until all outcomes and completion callbacks have committed. */
  void awaitEmptyQueues() throws InterruptedException {
    long start = System.nanoTime();
    while (db.fetchOptional(
            """
            SELECT 1 FROM durable.dispatch UNION ALL SELECT 1 FROM durable.completion_event
            UNION ALL SELECT 1 FROM scheduled_tasks LIMIT 1
            """)
        .isPresent()) {
      if (System.nanoTime() - start > TimeUnit.MINUTES.toNanos(5)) {
        throw new IllegalStateException("Timed out waiting for the queue to become empty");
      }
      Thread.sleep(2);
    }
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
