package dev.handofffence.internal.jdbc;

import dev.handofffence.Problem;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * A connection that one thread of a worker keeps to itself, so that no other use of the pool can
 * hold it up. It is replaced after a failure, and refused with DUR101 when its isolation level is
 * not READ COMMITTED or the driver cannot send several statements at once. For one thread; any may
 * ask {@link #isOpen}.
 */
public final class StoreConnection implements AutoCloseable {

  /** Longer than any trip of a worker takes; a half-open socket would block for ever. */
  private static final Duration LONGEST_TRIP = Duration.ofSeconds(20);

  /** How long a connection that was idle may take to prove that it lives. */
  private static final Duration PROOF = Duration.ofSeconds(2);

  /** Firewalls and load balancers drop connections that were idle for some minutes, unseen. */
  private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final String CANNOT_CONNECT = "08001";

  private final DataSource source;
  private final LongSupplier clock;
  private volatile @Nullable Connection connection;
  private boolean wasAutoCommit;
  private int networkTimeout;
  private long usedAt;

  public StoreConnection(DataSource source) {
    this(source, System::nanoTime);
  }

  StoreConnection(DataSource source, LongSupplier clock) {
    this.source = source;
    this.clock = clock;
  }

  /**
   * Opens the connection unless it is open. One that was idle for a minute is used for a moment, so
   * that it stays open.
   */
  public void open() throws SQLException {
    Connection open = use();
    if (clock.getAsLong() - usedAt > IDLE_NANOS && !inOneRoundTrip(PROOF, c -> c.isValid(0))) {
      abandon(open);
      close();
      use();
    }
  }

  public boolean isOpen() {
    return connection != null;
  }

  /**
   * Runs statements that are sent in one round trip, as a transaction that the server begins and
   * commits within that trip.
   */
  public <T> T inOneRoundTrip(SqlFunction<T> statements) throws SQLException {
    return inOneRoundTrip(LONGEST_TRIP, statements);
  }

  /**
   * The same with a bound of its own.
   *
   * @param most how long the server may be silent before the connection is given up
   */
  public <T> T inOneRoundTrip(Duration most, SqlFunction<T> statements) throws SQLException {
    Connection open = use();
    usedAt = clock.getAsLong();
    try {
      open.setNetworkTimeout(Runnable::run, Math.toIntExact(Math.max(1, most.toMillis())));
      return statements.apply(open);
    } catch (SQLException | RuntimeException failure) {
      if (FailureKind.of(failure).lostConnection()) {
        close();
      }
      throw failure;
    } catch (Error failure) {
      abandon(open);
      close();
      throw failure;
    }
  }

  /**
   * Ends a connection after an {@link Error}. It may have answers that were not read: the next user
   * of the pool would take them for its own.
   */
  static void abandon(Connection connection) {
    try {
      connection.abort(Runnable::run);
    } catch (SQLException e) {
      // It is closed already.
    }
  }

  /** Gives the connection back. Idempotent; the next use opens another. */
  @Override
  public void close() {
    Connection open = connection;
    connection = null;
    if (open != null) {
      restoreAndClose(open);
    }
  }

  private Connection use() throws SQLException {
    Connection open = connection;
    if (open == null) {
      open = requireUsable(connect());
      usedAt = clock.getAsLong();
      connection = open;
    }
    return open;
  }

  private Connection requireUsable(Connection opened) throws SQLException {
    boolean isUsable = false;
    try {
      wasAutoCommit = opened.getAutoCommit();
      networkTimeout = opened.getNetworkTimeout();
      opened.setNetworkTimeout(Runnable::run, Math.toIntExact(LONGEST_TRIP.toMillis()));
      opened.setAutoCommit(true); // asking for the isolation level would begin a transaction
      requireSupported(opened);
      isUsable = true;
    } finally {
      if (!isUsable) {
        restoreAndClose(opened);
      }
    }
    return opened;
  }

  private static void requireSupported(Connection opened) throws SQLException {
    Optional<String> unsupported = DriverModes.unsupported(opened);
    if (unsupported.isEmpty() && !IsolationLevel.isReadCommitted(opened)) {
      unsupported = Optional.of("the isolation level is not read committed");
    }
    if (unsupported.isPresent()) {
      throw new UnusableStoreException(Problem.TRANSACTION_REQUIRED, unsupported.get());
    }
  }

  /** Pools throw exceptions of their own, unchecked ones, when they cannot start. */
  private Connection connect() throws SQLException {
    try {
      return source.getConnection();
    } catch (RuntimeException e) {
      throw new SQLException("The data source gave no connection", CANNOT_CONNECT, e);
    }
  }

  private void restoreAndClose(Connection open) {
    try (open) {
      open.setAutoCommit(wasAutoCommit);
      open.setNetworkTimeout(Runnable::run, networkTimeout);
    } catch (SQLException e) {
      // A broken connection: closing it, which was tried, is all that can be done.
    }
  }
}
