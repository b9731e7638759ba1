package dev.handofffence.internal.jdbc;

import dev.handofffence.Problem;
import dev.handofffence.internal.thread.Threads;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;

/**
 * A connection that a worker holds until it is closed, so that an exhausted pool cannot block its
 * use. It is replaced after a failure. An unsupported isolation level or driver option causes
 * DUR101. Thread-safe: round trips run one at a time, in arrival order.
 */
public final class StoreConnection implements AutoCloseable {

  /** Without a timeout, a half-open socket would block indefinitely. */
  private static final Duration NETWORK_TIMEOUT = Duration.ofSeconds(20);

  private static final Duration VALIDATION_TIMEOUT = Duration.ofSeconds(2);

  /** Firewalls and load balancers silently drop connections after a few idle minutes. */
  private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final String CANNOT_CONNECT = "08001";

  private final DataSource source;
  private final LongSupplier clock;
  private final ReentrantLock lock = new ReentrantLock(true);
  private volatile @Nullable Connection connection;
  private boolean wasAutoCommit;
  private int originalNetworkTimeout;
  private long lastUsedAt;

  public StoreConnection(DataSource source) {
    this(source, System::nanoTime);
  }

  StoreConnection(DataSource source, LongSupplier clock) {
    this.source = source;
    this.clock = clock;
  }

  /** Opens the connection if necessary. Validates it after an idle minute, which keeps it alive. */
  public void open() throws SQLException {
    lock.lock();
    try {
      openAndValidate();
    } finally {
      lock.unlock();
    }
  }

  private void openAndValidate() throws SQLException {
    Connection current = getOrConnect();
    if (clock.getAsLong() - lastUsedAt > IDLE_NANOS
        && !inOneRoundTrip(VALIDATION_TIMEOUT, c -> c.isValid(0))) {
      abort(current);
      close();
      getOrConnect();
    }
  }

  public boolean isOpen() {
    return connection != null;
  }

  /** Runs one round trip in autocommit mode, with the default network timeout. */
  public <T> T inOneRoundTrip(SqlFunction<T> statements) throws SQLException {
    return inOneRoundTrip(NETWORK_TIMEOUT, statements);
  }

  /** Runs one round trip in autocommit mode, and discards the connection if it times out. */
  public <T> T inOneRoundTrip(Duration timeout, SqlFunction<T> statements) throws SQLException {
    lock.lock();
    try {
      return send(timeout, statements);
    } finally {
      lock.unlock();
    }
  }

  /** Runs one round trip, unless the connection is closed or stays in use for {@code timeout}. */
  public <T> Optional<T> ifAvailable(Duration timeout, SqlFunction<T> statements)
      throws SQLException {
    if (!isOpen() || !Threads.tryLock(lock, timeout)) {
      return Optional.empty();
    }
    try {
      return isOpen() ? Optional.of(send(timeout, statements)) : Optional.empty();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Runs one round trip on a shared connection. If this call opens the connection, it also closes
   * it.
   */
  @SuppressWarnings("try") // the resource is only closed
  public <T> T borrow(SqlFunction<T> statements) throws SQLException {
    lock.lock();
    try (StoreConnection unused = isOpen() ? null : this) {
      return send(NETWORK_TIMEOUT, statements);
    } finally {
      lock.unlock();
    }
  }

  private <T> T send(Duration timeout, SqlFunction<T> statements) throws SQLException {
    Connection current = getOrConnect();
    lastUsedAt = clock.getAsLong();
    try {
      current.setNetworkTimeout(Runnable::run, Math.toIntExact(Math.max(1, timeout.toMillis())));
      return statements.apply(current);
    } catch (SQLException | RuntimeException failure) {
      if (FailureKind.of(failure).lostConnection()) {
        close();
      }
      throw failure;
    } catch (Error failure) {
      abort(current);
      close();
      throw failure;
    }
  }

  /**
   * Aborts a connection after an {@link Error}, so that the next borrower cannot receive unread
   * responses.
   */
  static void abort(Connection connection) {
    try {
      connection.abort(Runnable::run);
    } catch (SQLException e) {
      // The connection is already closed.
    }
  }

  /** Terminates a connection that another thread is using, so that the pool can replace it. */
  public static void terminate(Connection connection) {
    try (connection) {
      try {
        connection
            .unwrap(PGConnection.class)
            .cancelQuery(); // a blocked backend does not detect a closed socket
      } finally {
        abort(connection);
      }
    } catch (SQLException | RuntimeException e) {
      // Pools fail to reset an aborted connection, and discard it.
    }
  }

  /** Releases the connection. Idempotent; the next use opens a new one. */
  @Override
  public void close() {
    lock.lock();
    try {
      Connection current = connection;
      connection = null;
      if (current != null) {
        restoreAndClose(current);
      }
    } finally {
      lock.unlock();
    }
  }

  private Connection getOrConnect() throws SQLException {
    Connection current = connection;
    if (current == null) {
      current = requireUsable(connect());
      lastUsedAt = clock.getAsLong();
      connection = current;
    }
    return current;
  }

  private Connection requireUsable(Connection opened) throws SQLException {
    boolean isUsable = false;
    try {
      wasAutoCommit = opened.getAutoCommit();
      originalNetworkTimeout = opened.getNetworkTimeout();
      opened.setNetworkTimeout(Runnable::run, Math.toIntExact(NETWORK_TIMEOUT.toMillis()));
      opened.setAutoCommit(true); // reading the isolation level would begin a transaction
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

  /** Pools throw unchecked exceptions when they fail to start. */
  private Connection connect() throws SQLException {
    try {
      return source.getConnection();
    } catch (RuntimeException e) {
      throw new SQLException("Could not obtain a connection", CANNOT_CONNECT, e);
    }
  }

  private void restoreAndClose(Connection current) {
    try (current) {
      current.setAutoCommit(wasAutoCommit);
      current.setNetworkTimeout(Runnable::run, originalNetworkTimeout);
    } catch (SQLException e) {
      // The connection is broken and has been closed.
    }
  }
}
