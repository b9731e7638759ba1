package dev.handofffence.testing;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * One server of a {@link CitusCluster}. This class injects faults through SQL alone, so it works
 * with both containers and remote servers.
 */
public final class CitusNode {

  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final String url;
  private final String host;
  private final int port;

  CitusNode(String url, String host, int port) {
    this.url = url;
    this.host = host;
    this.port = port;
  }

  /**
   * Returns the host and port that other nodes connect to, as arguments for a SQL function, such as
   * {@code 'data1', 5432}.
   */
  public String address() {
    return "'" + host + "', " + port;
  }

  /** Returns a new, unpooled data source for the superuser. */
  public DataSource superuser(String database) {
    return dataSource(database, Objects.requireNonNullElse(superuser().getUser(), "postgres"));
  }

  public DataSource dataSource(String database, String role) {
    PGSimpleDataSource source = superuser();
    source.setDatabaseName(database);
    source.setUser(role);
    return source;
  }

  PGSimpleDataSource superuser() {
    var source = new PGSimpleDataSource();
    source.setUrl(url);
    return source;
  }

  /** Changes a server setting. Sessions apply it asynchronously. */
  public void set(String setting, String sqlValue) {
    execute(superuser(), "ALTER SYSTEM SET " + setting + " = " + sqlValue);
    execute(superuser(), "SELECT pg_reload_conf()");
  }

  /**
   * Blocks every COMMIT and PREPARE TRANSACTION after its WAL flush, until {@link #releaseCommits}
   * is called. This method configures a synchronous standby that does not exist, so those
   * statements wait for an acknowledgment that never arrives.
   */
  public void holdCommits() {
    set("synchronous_standby_names", "absent");
    // The setting takes effect asynchronously, so keep committing until a commit blocks.
    var isHeld = new AtomicBoolean();
    var _ =
        inBackground(() -> {
          while (!isHeld.get()) {
            execute(superuser(), "SELECT pg_logical_emit_message(true, 'probe', '')");
          }
        });
    try {
      awaitHeld("SELECT pg_logical_emit_message");
    } finally {
      isHeld.set(true);
    }
  }

  /** Waits until {@link #holdCommits} blocks a statement that matches a regular expression. */
  public void awaitHeld(String statement) {
    await(
        "a blocked " + statement,
        () ->
            hasRow(
                "SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND query ~ '"
                    + statement
                    + "'"));
  }

  public void releaseCommits() {
    set("synchronous_standby_names", "DEFAULT");
    await(
        "commits to resume",
        () -> !hasRow("SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep'"));
  }

  public boolean hasPreparedTransactions(String database) {
    return hasRow("SELECT FROM pg_prepared_xacts WHERE database = '" + database + "'");
  }

  /**
   * Allows or forbids new connections to a database. Tests use this to keep a node unavailable
   * after a {@link #crash}.
   */
  public void allowConnections(String database, boolean allowed) {
    execute(superuser(), "ALTER DATABASE " + database + " ALLOW_CONNECTIONS " + allowed);
  }

  /** Makes a role prove its password from now on. Returns when new sessions need it. */
  public void requirePassword(String role) {
    execute(
        superuser(),
        """
        DO $$ BEGIN
          EXECUTE format($copy$COPY (SELECT) TO PROGRAM 'cat > /dev/null; sed -i "1i host all %s all scram-sha-256" %%s'$copy$,
                         current_setting('hba_file'));
          PERFORM pg_reload_conf();
        END $$
        """
            .formatted(role));
    await("the refusal of " + role, () -> !acceptsConnections(dataSource("postgres", role)));
  }

  /**
   * Crashes the server and waits until it has recovered. The method sends SIGKILL to one backend
   * process. PostgreSQL then terminates the other backends, discards its shared memory and replays
   * the WAL.
   */
  public void crash() {
    try (Connection observer = superuser().getConnection();
        Connection target = superuser().getConnection()) {
      kill(target);
      await("the crash of " + address(), () -> !isAlive(observer));
    } catch (SQLException e) {
      throw new IllegalStateException("Cannot crash " + address(), e);
    }
    await("the recovery of " + address(), () -> acceptsConnections(superuser()));
  }

  private static void kill(Connection target) throws SQLException {
    try (Statement statement = target.createStatement()) {
      statement.execute(
          "DO $$ BEGIN EXECUTE format('COPY (SELECT) TO PROGRAM ''kill -9 %s''', pg_backend_pid()); END $$");
    } catch (SQLException e) {
      if (!target.isClosed()) {
        throw e;
      }
    }
  }

  private static boolean isAlive(Connection connection) {
    try {
      return connection.isValid(0);
    } catch (SQLException e) {
      return false;
    }
  }

  private static boolean acceptsConnections(DataSource source) {
    try (Connection connection = source.getConnection()) {
      return isAlive(connection);
    } catch (SQLException e) {
      return false;
    }
  }

  private boolean hasRow(String query) {
    try (Connection connection = superuser().getConnection();
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      return rows.next();
    } catch (SQLException e) {
      throw new IllegalStateException(query, e);
    }
  }

  static void execute(DataSource source, String sql) {
    try (Connection connection = source.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    } catch (SQLException e) {
      throw new IllegalStateException(sql, e);
    }
  }

  /** Runs a blocking task on a new thread. */
  public static CompletableFuture<Void> inBackground(Runnable task) {
    return CompletableFuture.runAsync(task, command -> new Thread(command).start());
  }

  /** Polls a condition for up to five minutes. */
  public static void await(String description, BooleanSupplier condition) {
    long start = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - start > TIMEOUT.toNanos() || Thread.currentThread().isInterrupted()) {
        throw new AssertionError("Timed out waiting for " + description);
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
    }
  }
}
