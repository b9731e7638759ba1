package dev.handofffence.internal.handoff;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.sql.SqlFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;

/**
 * Checks that a handoff's connection leads to the job queue's database and not to a copy of it. A
 * copy has the same store ID and epoch, so the check compares endpoints. An endpoint is the host,
 * port and database name in a JDBC URL.
 *
 * <p>The endpoints of the queue's data source are allowed, and the application can add others.
 * Thread-safe.
 */
final class Endpoints {

  private final DataSource runtime;
  private final Set<Endpoint> allowed;

  /** Caches allowed URLs because parsing is slow. */
  private final Set<String> knownUrls = ConcurrentHashMap.newKeySet();

  /** Whether the data source's endpoints have been added to {@link #allowed}. */
  private volatile boolean discovered;

  Endpoints(DataSource runtime, Set<Endpoint> additional) {
    this.runtime = runtime;
    this.allowed = new HashSet<>(additional);
  }

  /**
   * Opens a connection to read the data source's endpoints, unless they are already known. The
   * worker calls this method before the executor starts, because requesting a second connection
   * during a handoff could exhaust the pool.
   *
   * @throws FenceException {@link Problem#STORE_UNAVAILABLE} if no connection is available
   */
  void discover() {
    if (!discovered) { // every attempt calls this, so avoid the monitor
      discoverOnce();
    }
  }

  private synchronized void discoverOnce() {
    if (discovered) {
      return;
    }
    try (Connection connection = runtime.getConnection()) {
      allowed.addAll(Endpoint.of(connection.getMetaData().getURL()));
      discovered = true;
    } catch (SQLException e) {
      throw SqlFailure.ofConnecting(e);
    }
  }

  /**
   * Checks the connection's URL without a round trip.
   *
   * @throws FenceException {@link Problem#STORE_MISMATCH} if the endpoint is not allowed
   */
  void require(Connection connection) throws SQLException {
    String url = connection.getMetaData().getURL();
    if (knownUrls.contains(url)) {
      return;
    }
    if (!isAllowed(url)) {
      throw new FenceException(
          Problem.STORE_MISMATCH,
          "the transaction's JDBC URL has a different host, port or database than the queue's"
              + " DataSource. If both reach the same database, for example through a pooler,"
              + " add the URL with allowEndpoint()");
    }
    knownUrls.add(url);
  }

  /**
   * Returns whether all endpoints of the URL are allowed. After a failover, the queue's data source
   * may connect to a server whose URL it did not have at first. A mismatch therefore makes the next
   * call of {@link #discover} read that URL again, so that later handoffs on the new server pass.
   */
  private synchronized boolean isAllowed(String url) {
    boolean isAllowed = allowed.containsAll(Endpoint.of(url));
    discovered &= isAllowed;
    return isAllowed;
  }
}
