package dev.handofffence.internal.worker;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import java.util.List;
import java.util.OptionalInt;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that the connection pool is large enough; otherwise attempts wait for connections until
 * their leases expire. Reads the size by reflection to avoid depending on a pool library.
 */
final class PoolSize {

  private static final Logger LOG = LoggerFactory.getLogger(PoolSize.class);

  /** See {@link Connections}. */
  private static final int HELD_WHEN_IDLE = 2;

  private static final int HELD_UNDER_LOAD = 3;

  /**
   * The minimum number of callback slots. It leaves one slot for other scopes and one for other
   * contracts.
   */
  private static final int MIN_CALLBACKS = 4;

  /** The size getters of HikariCP, Commons DBCP, Tomcat and c3p0. */
  private static final List<String> GETTERS =
      List.of("getMaximumPoolSize", "getMaxTotal", "getMaxActive", "getMaxPoolSize");

  private PoolSize() {}

  /**
   * Logs a warning if the pool cannot serve the worker and all executors concurrently.
   *
   * @throws FenceException DUR100 if no connection would be left for executors
   */
  static void check(WorkerConfig config) {
    OptionalInt size = of(config.runtimeDataSource());
    int held = HELD_UNDER_LOAD;
    int recommended = held + config.concurrency();
    if (size.isPresent() && size.getAsInt() <= held) {
      throw new FenceException(
          Problem.INVALID_REQUEST,
          "the maximum pool size is %d, but a worker holds up to %d connections; increase it to %d"
              .formatted(size.getAsInt(), held, recommended));
    } else if (size.isPresent() && size.getAsInt() < recommended) {
      LOG.warn(
          "The maximum pool size is {}. This worker holds up to {} connections, and each of its {}"
              + " executors needs one for its handoff. Increase the pool size to {} or lower the concurrency.",
          size.getAsInt(),
          held,
          config.concurrency(),
          recommended);
    }
  }

  /**
   * Returns the maximum number of concurrent completion callbacks. Each holds a connection, and
   * half of the spare connections are left for executors and the application.
   */
  static int forCallbacks(WorkerConfig config) {
    int max = Math.max(MIN_CALLBACKS, config.concurrency());
    OptionalInt size = of(config.runtimeDataSource());
    return size.isEmpty()
        ? max
        : Math.max(1, Math.min(max, (size.getAsInt() - HELD_WHEN_IDLE) / 2));
  }

  /**
   * Limits the default concurrency to a third of the pool, which leaves the application a reserve
   * even if all handoffs and callbacks block.
   */
  static int limitConcurrency(DataSource runtime, int concurrency) {
    OptionalInt size = of(runtime);
    return size.isEmpty() ? concurrency : Math.max(1, Math.min(concurrency, size.getAsInt() / 3));
  }

  /** Returns the maximum pool size, or empty if it is unknown or unlimited. */
  static OptionalInt of(DataSource source) {
    for (String getter : GETTERS) {
      try {
        if (source.getClass().getMethod(getter).invoke(source) instanceof Integer max) {
          return max > 0 ? OptionalInt.of(max) : OptionalInt.empty();
        }
      } catch (ReflectiveOperationException | RuntimeException e) {
        // Try the next pool's getter.
      }
    }
    return OptionalInt.empty();
  }
}
