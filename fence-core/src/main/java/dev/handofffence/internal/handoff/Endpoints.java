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
 * Where the fences of a runtime work: at the endpoints of its own connections and at those that the
 * application has added. A copy of the store has its id and its epoch, but another endpoint.
 * Thread-safe.
 */
final class Endpoints {

  private final DataSource runtime;
  private final Set<Endpoint> allowed;

  /** URLs that were found to be allowed: there are few, and parsing one takes long. */
  private final Set<String> knownUrls = ConcurrentHashMap.newKeySet();

  private boolean isComplete;

  /**
   * Opens nothing.
   *
   * @param runtime null when every endpoint is allowed
   * @param added by the application
   */
  Endpoints(DataSource runtime, Set<Endpoint> added) {
    this.runtime = runtime;
    this.allowed = new HashSet<>(added);
  }

  /**
   * Learns the endpoints of the runtime's connections by opening one: once, and again after a
   * refusal. Called before an executor runs, so that none waits for a second connection while it
   * has a first.
   *
   * @throws FenceException DUR103 when there is no connection
   */
  synchronized void complete() {
    if (isComplete) {
      return;
    }
    try (Connection connection = runtime.getConnection()) {
      allowed.addAll(Endpoint.of(connection.getMetaData().getURL()));
      isComplete = true;
    } catch (SQLException e) {
      throw SqlFailure.ofConnecting(e);
    }
  }

  /**
   * Checks, without a statement, where a connection leads.
   *
   * @throws FenceException DUR115 when the endpoint is not allowed
   */
  void require(Connection connection) throws SQLException {
    String url = connection.getMetaData().getURL();
    if (knownUrls.contains(url)) {
      return;
    }
    if (!isAllowed(url)) {
      throw new FenceException(
          Problem.STORE_MISMATCH,
          "the transaction's connection has another host, port or database in its URL than the"
              + " runtime's data source; if it leads to the same database, as a pooler does, add"
              + " that URL with allowEndpoint");
    }
    knownUrls.add(url);
  }

  /** A data source may lead to another server after a failover: then it is asked once more. */
  private synchronized boolean isAllowed(String url) {
    boolean isAllowed = allowed.containsAll(Endpoint.of(url));
    isComplete &= isAllowed;
    return isAllowed;
  }
}
