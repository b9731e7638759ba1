package dev.handofffence.shop;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.io.PrintWriter;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.logging.Logger;
import javax.sql.DataSource;

/** A pool that counts the connections held by each thread. */
final class ObservedPool implements DataSource, AutoCloseable {

  private final HikariDataSource pool;
  private final ThreadLocal<Integer> held = ThreadLocal.withInitial(() -> 0);
  private final Set<Thread> executorThreads = ConcurrentHashMap.newKeySet();
  private volatile boolean nestedAcquisition;

  ObservedPool(DataSource dataSource, int size) {
    HikariConfig config = new HikariConfig();
    config.setDataSource(dataSource);
    config.setMaximumPoolSize(size);
    this.pool = new HikariDataSource(config);
  }

  /**
   * Marks the current thread as an executor thread. {@link #nestedAcquisition()} ignores unmarked
   * threads.
   */
  void watchThisThread() {
    executorThreads.add(Thread.currentThread());
  }

  int heldByCurrentThread() {
    return held.get();
  }

  /** Returns whether an executor requested a connection while holding another. */
  boolean nestedAcquisition() {
    return nestedAcquisition;
  }

  @Override
  public Connection getConnection() throws SQLException {
    nestedAcquisition |= held.get() > 0 && executorThreads.contains(Thread.currentThread());
    Connection connection = pool.getConnection();
    held.set(held.get() + 1);
    return (Connection)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Connection.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("close")) {
                held.set(held.get() - 1);
              }
              try {
                return method.invoke(connection, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  @Override
  public Connection getConnection(String user, String password) throws SQLException {
    return pool.getConnection(user, password);
  }

  @Override
  public <T> T unwrap(Class<T> type) throws SQLException {
    return pool.unwrap(type);
  }

  @Override
  public boolean isWrapperFor(Class<?> type) throws SQLException {
    return pool.isWrapperFor(type);
  }

  @Override
  public PrintWriter getLogWriter() throws SQLException {
    return pool.getLogWriter();
  }

  @Override
  public void setLogWriter(PrintWriter out) throws SQLException {
    pool.setLogWriter(out);
  }

  @Override
  public void setLoginTimeout(int seconds) throws SQLException {
    pool.setLoginTimeout(seconds);
  }

  @Override
  public int getLoginTimeout() throws SQLException {
    return pool.getLoginTimeout();
  }

  @Override
  public Logger getParentLogger() {
    return Logger.getGlobal();
  }

  @Override
  public void close() {
    pool.close();
  }
}
