package dev.handofffence.internal.loop;

import dev.handofffence.FenceException;
import dev.handofffence.internal.validation.Arguments;
import java.lang.reflect.Method;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Derives a worker's limits from the size of its connection pool, and checks that the pool is large
 * enough. Reads the size by reflection to avoid depending on a pool library.
 */
public final class PoolSize {

  private static final Logger LOG = LoggerFactory.getLogger(PoolSize.class);

  /**
   * An idle worker holds a main connection and a heartbeat connection. Under load, it borrows a
   * third one for its claims. See {@link Connections}.
   */
  private static final int HELD_WHEN_IDLE = 2;

  private static final int HELD_UNDER_LOAD = 3;
  private static final int HELD_BY_ONE_RUN = 1;

  /**
   * The minimum number of slots for completion callbacks (how many can run at once), if the pool is
   * large enough. With four slots and several contracts, {@code CompletionScheduler} gives a
   * contract at most three slots, and a scope at most two of those three. If one scope's callbacks
   * block, a slot therefore remains for the contract's other scopes, and another for other
   * contracts.
   */
  private static final int MIN_CALLBACKS = 4;

  /** The size that is assumed for an unknown pool. It is HikariCP's default. */
  private static final int ASSUMED_SIZE = 10;

  /** The pools that are recognized, each with the chain of getters that returns its size. */
  private static final Map<String, List<String>> POOLS =
      Map.of(
          "com.zaxxer.hikari.HikariDataSource", List.of("getMaximumPoolSize"),
          "io.agroal.api.AgroalDataSource",
              List.of("getConfiguration", "connectionPoolConfiguration", "maxSize"),
          "org.apache.commons.dbcp2.BasicDataSource", List.of("getMaxTotal"),
          "org.apache.tomcat.dbcp.dbcp2.BasicDataSource", List.of("getMaxTotal"),
          "org.apache.tomcat.jdbc.pool.DataSource", List.of("getMaxActive"),
          "com.mchange.v2.c3p0.ComboPooledDataSource", List.of("getMaxPoolSize"));

  private PoolSize() {}

  /**
   * Checks the pool of a background worker, and logs a warning if its size is unknown.
   *
   * @throws FenceException if no connection would be left for executors
   */
  public static void check(WorkerConfig config) {
    if (config.poolSize().isEmpty()) {
      LOG.warn(
          "The size of the connection pool behind {} is unknown, so the worker assumes {}. Set the"
              + " worker option connectionPoolSize to the actual size.",
          config.runtimeDataSource().getClass().getName(),
          ASSUMED_SIZE);
    }
    requireMoreThan(HELD_UNDER_LOAD, config);
  }

  /** Like {@link #check}, for {@code runOnce}. */
  public static void checkForOneRun(WorkerConfig config) {
    requireMoreThan(HELD_BY_ONE_RUN, config);
  }

  private static void requireMoreThan(int held, WorkerConfig config) {
    int size = orAssumed(config.poolSize());
    if (size <= held) {
      throw Arguments.invalid(
          "the maximum pool size is %d, but this worker holds up to %d and its jobs need one more connection; increase it to at least %d"
              .formatted(size, held, held + 1));
    }
  }

  /**
   * Returns how many connections handoffs and lookups may borrow. A third of the pool leaves
   * connections for the application even if all handoffs and callbacks block.
   */
  public static int forHandoffs(WorkerConfig config) {
    return Math.max(1, orAssumed(config.poolSize()) / 3);
  }

  /**
   * Returns the number of slots for completion callbacks, each of which holds a connection. They
   * get as many as the handoffs, up to the worker's concurrency, or {@link #MIN_CALLBACKS} if that
   * is more. But they get no more than half of the connections that an idle worker leaves in the
   * pool.
   */
  public static int forCallbacks(WorkerConfig config) {
    int max = Math.max(MIN_CALLBACKS, Math.min(config.concurrency(), forHandoffs(config)));
    return Math.max(1, Math.min(max, (orAssumed(config.poolSize()) - HELD_WHEN_IDLE) / 2));
  }

  private static int orAssumed(OptionalInt poolSize) {
    return poolSize.orElse(ASSUMED_SIZE);
  }

  /**
   * Returns the maximum size of the pool that the data source is or wraps, or empty if it is
   * unknown. Opens no connection.
   */
  public static OptionalInt of(DataSource source) {
    if (source instanceof PGSimpleDataSource) {
      return OptionalInt.of(Integer.MAX_VALUE); // there is no pool to exhaust
    }
    return POOLS.entrySet().stream()
        .flatMapToInt(pool -> read(source, pool.getKey(), pool.getValue()).stream())
        .min();
  }

  private static OptionalInt read(DataSource source, String poolClass, List<String> getters) {
    try {
      Class<?> type = load(poolClass);
      Object value = type.isInstance(source) ? source : source.unwrap(type);
      for (String name : getters) {
        Method getter = type.getMethod(name);
        value = getter.invoke(value);
        type = getter.getReturnType();
      }
      return value instanceof Integer size && size > 0 ? OptionalInt.of(size) : OptionalInt.empty();
    } catch (ReflectiveOperationException | SQLException | RuntimeException | LinkageError e) {
      return OptionalInt.empty(); // another pool, or a wrapper that does not unwrap
    }
  }

  private static Class<?> load(String name) throws ClassNotFoundException {
    try {
      return Class.forName(name, false, Thread.currentThread().getContextClassLoader());
    } catch (ClassNotFoundException e) {
      return Class.forName(name, false, PoolSize.class.getClassLoader());
    }
  }
}
