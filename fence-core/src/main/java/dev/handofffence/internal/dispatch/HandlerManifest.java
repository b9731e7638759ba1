package dev.handofffence.internal.dispatch;

import dev.handofffence.WorkContract;
import dev.handofffence.internal.claim.Leases;
import dev.handofffence.internal.jdbc.StoreConnection;
import dev.handofffence.internal.loop.Registrations;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Stores which of a worker's contracts have a callback or a reconciler. Thread-safe. */
public final class HandlerManifest {

  private static final long INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Registrations registered;
  private final Leases leases;
  private volatile long nextAt = System.nanoTime();

  public HandlerManifest(Registrations registered, Leases leases) {
    this.registered = registered;
    this.leases = leases;
  }

  /**
   * Stores the handlers, unless that was done in the last minute. Workers of different releases can
   * run the same contract, and one that lacks a handler removes that handler's entry if it seems
   * unused. For example, a callback counts as unused if no worker has stored it for seven days. A
   * worker must therefore keep storing its handlers.
   */
  public void update(StoreConnection runtime) throws SQLException {
    if (nextAt - System.nanoTime() <= 0) {
      List<String> all = registered.contracts().stream().map(WorkContract::name).toList();
      runtime.execute(c ->
          leases.declareHandlers(c, all, registered.withCallback(), registered.lookupDelays()));
      nextAt = System.nanoTime() + INTERVAL_NANOS;
    }
  }
}
