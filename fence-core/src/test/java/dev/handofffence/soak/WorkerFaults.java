package dev.handofffence.soak;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import javax.sql.DataSource;

/** What goes wrong inside a worker now and then, wherever the host calls code of others. */
final class WorkerFaults {

  private static final List<Supplier<Error>> ERRORS =
      List.of(
          () -> new OutOfMemoryError("unable to create native thread"),
          () -> new StackOverflowError("mishap"),
          () -> new NoClassDefFoundError("mishap"));

  private final SplittableRandom random;

  WorkerFaults(long seed) {
    this.random = new SplittableRandom(seed);
  }

  /** Throws an error once in this number of calls. */
  synchronized void strike(int rarity) {
    if (random.nextInt(rarity) == 0) {
      throw ERRORS.get(random.nextInt(ERRORS.size())).get();
    }
  }

  /** Takes longer than any lease lives, once in this number of calls. */
  void hang(int rarity) throws InterruptedException {
    boolean hangs;
    synchronized (this) {
      hangs = random.nextInt(rarity) == 0;
    }
    if (hangs) {
      Thread.sleep(12_000);
    }
  }

  Executor striking(Executor executor) {
    return task -> {
      strike(500);
      executor.execute(task);
    };
  }

  /** Connections that strike when they are opened and when a statement is prepared. */
  DataSource striking(DataSource source) {
    return (DataSource)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {DataSource.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("getConnection")) {
                strike(50);
                return striking(source.getConnection());
              }
              return method.invoke(source, arguments);
            });
  }

  private Connection striking(Connection connection) {
    return (Connection)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Connection.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("prepareStatement")) {
                strike(2_000);
              }
              try {
                return method.invoke(connection, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause() == null ? new SQLException(e) : e.getCause();
              }
            });
  }
}
