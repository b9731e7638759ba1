package dev.handofffence.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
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
   * The FROM and WHERE clauses that select the statements of the benchmarked application. The names
   * of its roles start with that of the database. Utility statements such as COMMIT are excluded,
   * because pg_stat_statements undercounts them when they run as prepared statements.
   */
  private static final String FROM_APPLICATION_STATEMENTS =
      " FROM pg_stat_statements WHERE toplevel"
          + " AND starts_with(userid::regrole::text, current_database())"
          + " AND query !~* '^ *(begin|commit|rollback|savepoint|release|set|show)'";

  private final Connection connection;
  private final DSLContext db;

  Monitor(Database database) throws SQLException {
    this.connection = database.connectAsSuperuser();
    this.db = DSL.using(connection, SQLDialect.POSTGRES);
  }

  void resetStatements() {
    db.execute(
        "SELECT pg_stat_statements_reset(oid) FROM pg_roles WHERE starts_with(rolname, current_database())");
  }

  /** Postpones the next checkpoint, which would use CPU time and could remove WAL. */
  void checkpoint() {
    db.execute("CHECKPOINT");
  }

  String walPosition() {
    return db.fetchSingle("SELECT pg_current_wal_insert_lsn()::text").get(0, String.class);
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

  double countBuffers() {
    return number("SELECT sum(shared_blks_hit + shared_blks_read)" + FROM_APPLICATION_STATEMENTS);
  }

  /** Runs a query as an index scan in the order of its index, and counts its buffer accesses. */
  double countBuffersOfScan(String query) {
    String plan =
        db.transactionResult(tx -> {
          for (String method : List.of("seqscan", "bitmapscan", "sort", "incremental_sort")) {
            tx.dsl().execute("SET LOCAL enable_" + method + " = off");
          }
          return tx.dsl()
              .fetchSingle("EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON) " + query)
              .get(0, String.class);
        });
    return db.fetchSingle(
            """
            SELECT (plan ->> 'Shared Hit Blocks')::int + (plan ->> 'Shared Read Blocks')::int
            FROM (SELECT ?::json -> 0 -> 'Plan' AS plan) p
            """,
            plan)
        .get(0, double.class);
  }

  double walBytesSince(String walPosition) {
    return number("SELECT pg_current_wal_insert_lsn() - '" + walPosition + "'::pg_lsn");
  }

  /**
   * Returns the size of the queues' tables, with their indexes. A table without rows is left out,
   * because the next jobs reuse its space.
   */
  double storedBytes() {
    db.execute("VACUUM");
    return number(
        """
        SELECT coalesce(sum(pg_total_relation_size(oid)), 0) FROM pg_class
        WHERE relkind = 'r' AND reltuples > 0
          AND (relnamespace = 'durable'::regnamespace OR relname = 'scheduled_tasks')
        """);
  }

  double countPaidOrders() {
    return number("SELECT count(*) FROM orders WHERE paid");
  }

  /** Waits until every order is paid. */
  void awaitPayments() throws InterruptedException {
    long start = System.nanoTime();
    while (number("SELECT count(*) FROM orders WHERE NOT paid") > 0) {
      if (System.nanoTime() - start > TimeUnit.MINUTES.toNanos(5)) {
        throw new IllegalStateException("Timed out waiting for the orders to be paid");
      }
      Thread.sleep(50);
    }
  }

  private double number(String query) {
    return db.fetchSingle(query).get(0, double.class);
  }

  void execute(String sql) {
    db.execute(sql);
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
        .map(postmaster -> postmaster.children().mapToDouble(Monitor::backendCpuMillis).sum())
        .orElse(Double.NaN);
  }

  /**
   * Returns the CPU time of a single-threaded process, from Linux's scheduler if possible. The
   * portable figure has a resolution of 10 ms for each process, which is too coarse at low load.
   */
  private static double backendCpuMillis(ProcessHandle process) {
    try {
      String times = Files.readString(Path.of("/proc/" + process.pid() + "/schedstat"));
      return Long.parseLong(times.substring(0, times.indexOf(' '))) / 1e6;
    } catch (IOException e) {
      return cpuMillis(process);
    }
  }

  static double cpuMillis(ProcessHandle process) {
    return process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos() / 1e6;
  }

  /** Waits until a query from {@link JobQueue#unfinishedJobs} finds nothing. */
  void awaitNoRows(String unfinishedJobs) throws InterruptedException {
    long start = System.nanoTime();
    while (db.fetchOptional(unfinishedJobs + " LIMIT 1").isPresent()) {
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
