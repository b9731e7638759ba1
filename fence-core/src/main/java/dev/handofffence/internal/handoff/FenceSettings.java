package dev.handofffence.internal.handoff;

import java.util.Set;
import javax.sql.DataSource;

/**
 * The configuration that all fences of one queue share. Thread-safe.
 *
 * @param endpoints the database addresses (host, port and database name) that a handoff is allowed
 *     to use. A copy of the database has the same store ID and epoch, so the fence compares
 *     addresses to notice a connection to a copy.
 */
public record FenceSettings(Endpoints endpoints, HandoffTimeouts timeouts, FenceWarnings warnings) {

  /**
   * Creates settings with default timeouts.
   *
   * @param runtime the queue's data source, whose addresses are always accepted
   * @param additional other addresses of the same database, such as that of a connection pooler
   */
  public static FenceSettings of(DataSource runtime, Set<Endpoint> additional) {
    return new FenceSettings(
        new Endpoints(runtime, additional), HandoffTimeouts.UNSET, new FenceWarnings());
  }

  public FenceSettings withTimeouts(HandoffTimeouts configured) {
    return new FenceSettings(endpoints, configured, warnings);
  }
}
