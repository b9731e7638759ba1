package dev.handofffence.operator;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * A snapshot of a registered worker. Times use the database clock.
 *
 * @param workerId the ID under which the worker holds leases
 * @param displayName the name of the worker
 * @param epoch the epoch in which it started
 * @param schemaVersion the schema version that its library was built for
 * @param startedAt when it registered
 * @param sinceHeartbeat the time since its last heartbeat
 * @param heartbeatInterval the configured time between its heartbeats
 * @param drainRequestedAt when an operator drained it; empty if it is not draining
 * @param stoppedAt when it shut down gracefully; empty if it is running or has crashed
 */
public record WorkerView(
    UUID workerId,
    String displayName,
    UUID epoch,
    int schemaVersion,
    Instant startedAt,
    Duration sinceHeartbeat,
    Duration heartbeatInterval,
    Optional<Instant> drainRequestedAt,
    Optional<Instant> stoppedAt) {

  /**
   * {@return whether the worker has stopped sending heartbeats without shutting down} The threshold
   * is four heartbeat intervals or one minute, whichever is longer.
   */
  public boolean isLost() {
    return stoppedAt.isEmpty()
        && sinceHeartbeat.compareTo(heartbeatInterval.multipliedBy(4)) > 0
        && sinceHeartbeat.toMinutes() > 0;
  }
}
