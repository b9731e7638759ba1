package dev.handofffence.internal.worker;

import dev.handofffence.FenceException;
import dev.handofffence.internal.completion.CompletionScheduler;
import dev.handofffence.internal.validation.Arguments;
import java.util.List;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Derives a worker's limits from the size of its connection pool, and checks that the pool is large
 * enough. Reads the size by reflection to avoid depending on a pool library.
 */
final class PoolSize {

  private static final Logger LOG = LoggerFactory.getLogger(PoolSize.class);

  /** The number of connections that an idle worker holds. See {@link Connections}. */
  private static final int HELD_WHEN_IDLE = 2;

  private static final int HELD_UNDER_LOAD = 3;

  /**
   * The minimum number of slots for completion callbacks, if the pool is large enough. With four
   * slots and several contracts, {@link CompletionScheduler} gives a contract at most three slots,
   * and a scope at most two of those three. If one scope's callbacks block, a slot therefore
   * remains for the contract's other scopes, and another for other contracts.
   */
  private static final int MIN_CALLBACKS = 4;

  /** The size getters of HikariCP, Commons DBCP, Tomcat and c3p0. */
  private static final List<String> GETTERS =
      List.of("getMaximumPoolSize", "getMaxTotal", "getMaxActive", "getMaxPoolSize");

  private PoolSize() {}

  /**
   * Logs a warning if handoffs are likely to wait for a connection.
   *
   * @throws FenceException DUR100 if no connection would be left for executors
   */
  static void check(WorkerConfig config) {
    int size = of(config.runtimeDataSource());
    int recommended = HELD_UNDER_LOAD + forHandoffs(config.concurrency());
    if (size <= HELD_UNDER_LOAD) {
      throw Arguments.invalid(
          "the maximum pool size is %d, but a worker holds up to %d connections; increase it to %d"
              .formatted(size, HELD_UNDER_LOAD, recommended));
    } else if (size < recommended) {
      LOG.warn(
          "The maximum pool size is {}. This worker holds up to {} connections, and each handoff"
              + " borrows another. Increase the pool size to {} or lower the concurrency.",
          size,
          HELD_UNDER_LOAD,
          recommended);
    }
  }

  /**
   * Estimates how many connections handoffs need: one for each of the first ten slots, and one for
   * every four further slots. Slots can share connections, because an attempt holds none while it
   * calls the provider.
   */
  private static int forHandoffs(int concurrency) {
    return concurrency <= 10 ? concurrency : 10 + (concurrency - 10) / 4;
  }

  /**
   * Returns the maximum number of concurrent completion callbacks. Each callback holds a
   * connection. Callbacks may use half of the connections that an idle worker leaves in the pool.
   * The other half is left for executors and the application.
   */
  static int forCallbacks(WorkerConfig config) {
    int max = Math.max(MIN_CALLBACKS, config.concurrency());
    return Math.max(1, Math.min(max, (of(config.runtimeDataSource()) - HELD_WHEN_IDLE) / 2));
  }

  /**
   * Limits the default concurrency to a third of the pool size, which leaves connections for the
   * application even if all handoffs and callbacks block.
   */
  static int limitConcurrency(DataSource runtime, int concurrency) {
    return Math.max(1, Math.min(concurrency, of(runtime) / 3));
  }

  /** Returns the maximum pool size, or {@link Integer#MAX_VALUE} if it is unknown or unlimited. */
  private static int of(DataSource source) {
    for (String getter : GETTERS) {
      try {
        if (source.getClass().getMethod(getter).invoke(source) instanceof Integer max) {
          return max > 0 ? max : Integer.MAX_VALUE;
        }
      } catch (ReflectiveOperationException | RuntimeException e) {
        // Try the next pool's getter.
      }
    }
    return Integer.MAX_VALUE;
  }
}
