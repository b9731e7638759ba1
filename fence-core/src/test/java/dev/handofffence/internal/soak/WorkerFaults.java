package dev.handofffence.internal.soak;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.postgresql.core.BaseConnection;

/**
 * Injects random errors and hangs into the code that a worker calls during the soak test:
 * executors, the thread pool and the JDBC driver.
 */
final class WorkerFaults {

  private static final List<Supplier<Error>> ERRORS =
      List.of(
          () -> new OutOfMemoryError("unable to create native thread"),
          () -> new StackOverflowError("injected"),
          () -> new NoClassDefFoundError("injected"));

  private final SplittableRandom random;

  WorkerFaults(long seed) {
    this.random = new SplittableRandom(seed);
  }

  /** Throws an error with probability {@code 1 / oneIn}. */
  synchronized void failOneIn(int oneIn) {
    if (random.nextInt(oneIn) == 0) {
      throw ERRORS.get(random.nextInt(ERRORS.size())).get();
    }
  }

  /** Blocks past the attempt timeout with probability {@code 1 / oneIn}. */
  void hangOneIn(int oneIn) throws InterruptedException {
    boolean hangs;
    synchronized (this) {
      hangs = random.nextInt(oneIn) == 0;
    }
    if (hangs) {
      Thread.sleep(12_000);
    }
  }

  Executor withFaults(Executor executor) {
    return task -> {
      failOneIn(500);
      executor.execute(task);
    };
  }

  /**
   * Wraps a data source so that {@code getConnection} and {@code prepareStatement} randomly fail.
   */
  DataSource withFaults(DataSource source) {
    return (DataSource)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {DataSource.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("getConnection")) {
                failOneIn(50);
                return withFaults(Connection.class, source.getConnection());
              }
              return method.invoke(source, arguments);
            });
  }

  private Connection withFaults(Class<? extends Connection> type, Connection connection) {
    return (Connection)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              if (method.getName().equals("prepareStatement")) {
                failOneIn(2_000);
              } else if (method.getName().equals("unwrap")
                  && arguments[0] == BaseConnection.class) {
                return withFaults(BaseConnection.class, connection.unwrap(BaseConnection.class));
              }
              try {
                return method.invoke(connection, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause() == null ? new SQLException(e) : e.getCause();
              }
            });
  }
}
