package dev.handofffence.internal.worker;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import java.util.List;
import java.util.OptionalInt;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns when a pool is smaller than a host needs: attempts would wait for connections until their
 * leases have ended. The library knows no pool, so it asks for the property that each has.
 */
final class PoolSize {

  private static final Logger LOG = LoggerFactory.getLogger(PoolSize.class);

  /** The runtime's connections that a host keeps: to take, to report, to renew and to listen. */
  static final int OF_A_HOST = 4;

  /** Of HikariCP, Commons DBCP, Tomcat and c3p0. */
  private static final List<String> GETTERS =
      List.of("getMaximumPoolSize", "getMaxTotal", "getMaxActive", "getMaxPoolSize");

  private PoolSize() {}

  /**
   * Warns once when the runtime's pool cannot serve the host and all executors at a time.
   *
   * @throws FenceException DUR100 when the host would keep all connections and could run nothing
   */
  static void check(WorkerConfig options) {
    OptionalInt size = of(options.runtimeDataSource());
    int kept = kept(options);
    int wanted = kept + options.concurrency();
    if (size.isPresent() && size.getAsInt() <= kept) {
      throw new FenceException(
          Problem.INVALID_REQUEST,
          "the pool has %d connections at most, and a worker keeps %d; allow %d"
              .formatted(size.getAsInt(), kept, wanted));
    } else if (size.isPresent() && size.getAsInt() < wanted) {
      LOG.warn(
          "The runtime's pool has {} connections at most. This host keeps {}, and each of its {}"
              + " executors needs one for its handoff: allow {}, or lower the concurrency.",
          size.getAsInt(),
          kept,
          options.concurrency(),
          wanted);
    }
  }

  private static int kept(WorkerConfig options) {
    boolean isShared = options.runtimeDataSource() == options.dispatcherDataSource();
    return isShared ? OF_A_HOST + 1 : OF_A_HOST;
  }

  /**
   * Returns how many listeners of ends may hang at a time: each keeps a connection, and half of
   * those that the host leaves are for executors.
   */
  static int forListeners(WorkerConfig options, int most) {
    OptionalInt size = of(options.runtimeDataSource());
    return size.isEmpty()
        ? most
        : Math.max(1, Math.min(most, (size.getAsInt() - kept(options)) / 2));
  }

  /** Returns how many executors a pool can serve beside a host that uses it for everything. */
  static int fitting(DataSource runtime, int wanted) {
    OptionalInt size = of(runtime);
    return size.isEmpty() ? wanted : Math.max(1, Math.min(wanted, size.getAsInt() - OF_A_HOST - 1));
  }

  /** Returns how many connections a pool gives at most; empty when it does not say. */
  static OptionalInt of(DataSource source) {
    for (String getter : GETTERS) {
      try {
        if (source.getClass().getMethod(getter).invoke(source) instanceof Integer most) {
          return most > 0 ? OptionalInt.of(most) : OptionalInt.empty();
        }
      } catch (ReflectiveOperationException | RuntimeException e) {
        // Another kind of data source.
      }
    }
    return OptionalInt.empty();
  }
}
