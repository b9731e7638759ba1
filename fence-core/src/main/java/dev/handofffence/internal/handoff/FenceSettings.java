package dev.handofffence.internal.handoff;

import java.util.Set;
import javax.sql.DataSource;

/** Settings that all fences of one queue share. Thread-safe. */
public final class FenceSettings {

  private final Endpoints endpoints;
  private final HandoffTimeouts timeouts;
  private final FenceWarnings warnings = new FenceWarnings();

  private FenceSettings(Endpoints endpoints, HandoffTimeouts timeouts) {
    this.timeouts = timeouts;
    this.endpoints = endpoints;
  }

  /**
   * Creates settings with default timeouts.
   *
   * @param runtime the queue's data source, whose endpoints are always allowed
   * @param additional other endpoints of the same database, such as a connection pooler
   */
  public static FenceSettings of(DataSource runtime, Set<Endpoint> additional) {
    return new FenceSettings(new Endpoints(runtime, additional), HandoffTimeouts.UNSET);
  }

  public FenceSettings withTimeouts(HandoffTimeouts configured) {
    return new FenceSettings(endpoints, configured);
  }

  HandoffTimeouts timeouts() {
    return timeouts;
  }

  Endpoints endpoints() {
    return endpoints;
  }

  FenceWarnings warnings() {
    return warnings;
  }
}
