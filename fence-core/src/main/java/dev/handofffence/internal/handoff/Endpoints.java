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
 * The endpoints on which a fence accepts transactions: those of the queue's data source and those
 * that the application allows explicitly. A copy of the database has the same store id and epoch,
 * so only its endpoint distinguishes it. Thread-safe.
 */
final class Endpoints {

  private final DataSource runtime;
  private final Set<Endpoint> allowed;

  /** Caches allowed URLs because parsing is slow. */
  private final Set<String> knownUrls = ConcurrentHashMap.newKeySet();

  private boolean discovered;

  Endpoints(DataSource runtime, Set<Endpoint> additional) {
    this.runtime = runtime;
    this.allowed = new HashSet<>(additional);
  }

  /**
   * Opens a connection to discover the data source's endpoints, on first use and after a mismatch.
   * This runs before the executor starts, because requesting a second connection during a handoff
   * could exhaust the pool.
   *
   * @throws FenceException DUR103 if no connection is available
   */
  synchronized void discover() {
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
   * @throws FenceException DUR115 if the endpoint is not allowed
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

  /** A mismatch triggers rediscovery, because the data source may have failed over. */
  private synchronized boolean isAllowed(String url) {
    boolean isAllowed = allowed.containsAll(Endpoint.of(url));
    discovered &= isAllowed;
    return isAllowed;
  }
}
