package dev.handofffence.operator;

import dev.handofffence.Provisional;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A snapshot of a registered worker. Times use the database clock.
 *
 * <p>Immutable, and compared by value.
 */
@Provisional
public interface WorkerView {
  /** {@return the ID under which the worker holds leases} */
  UUID workerId();

  /** {@return the name of the worker} */
  String displayName();

  /** {@return the epoch in which it started} */
  UUID epoch();

  /** {@return the schema version that its library was built for} */
  int schemaVersion();

  /** {@return when it registered} */
  Instant startedAt();

  /** {@return the time since its last heartbeat} */
  Duration sinceHeartbeat();

  /** {@return the configured time between its heartbeats} */
  Duration heartbeatInterval();

  /** {@return when an operator drained it; empty if it is not draining} */
  Optional<Instant> drainRequestedAt();

  /** {@return when it shut down gracefully; empty if it is running or has crashed} */
  Optional<Instant> stoppedAt();

  /**
   * {@return the process IDs of the database sessions that the worker keeps open} They are
   * recognized by an advisory lock that the worker holds in each of them. Behind a pooler in
   * transaction mode, it holds no such lock, and the list is empty.
   */
  List<Integer> sessions();

  /** {@return the names of the contracts that it runs} */
  List<String> contracts();

  /** {@return the worker's state} */
  default State state() {
    if (stoppedAt().isPresent()) {
      return State.STOPPED;
    } else if (sinceHeartbeat().compareTo(heartbeatInterval().multipliedBy(4)) > 0
        && sinceHeartbeat().toMinutes() > 0) {
      return State.LOST;
    }
    return drainRequestedAt().isPresent() ? State.DRAINING : State.RUNNING;
  }

  /** What the store knows about a worker. */
  @Provisional
  enum State {
    /** It sends heartbeats, and may claim jobs. */
    RUNNING,
    /** It sends heartbeats, but an operator has drained it. */
    DRAINING,
    /** It has sent no heartbeat for four intervals or one minute, whichever is longer. */
    LOST,
    /** It has shut down gracefully. */
    STOPPED;

    /** {@return whether the worker is running or draining} */
    public boolean isLive() {
      return this == RUNNING || this == DRAINING;
    }
  }
}
