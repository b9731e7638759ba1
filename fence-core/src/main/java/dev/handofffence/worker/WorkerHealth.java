package dev.handofffence.worker;

import dev.handofffence.Problem;
import java.util.Optional;

/** An immutable snapshot of a worker's health, for readiness and liveness checks. */
public interface WorkerHealth {

  /** {@return whether the state is {@link State#HEALTHY}} */
  default boolean isHealthy() {
    return state() == State.HEALTHY;
  }

  /** {@return the worker's state} */
  State state();

  /**
   * {@return the current problem, if any} A healthy worker can also report a problem, as long as it
   * can still claim jobs.
   */
  Optional<Problem> problem();

  /** {@return details of the problem, which never contain application data} */
  Optional<String> detail();

  /**
   * {@return the number of running reconcilers plus the number of this worker's attempts whose
   * outcome is not recorded yet} The members of a batch count as one.
   */
  int running();

  /** {@return the maximum number of concurrent attempts} */
  int concurrency();

  /**
   * {@return the number of attempts that still count toward the {@link #concurrency} although they
   * have timed out or lost their lease}
   */
  int stuck();

  /** The state of a worker. */
  enum State {
    /** The worker is claiming jobs or waiting for new ones. */
    HEALTHY,
    /** The worker has not completed its first heartbeat and poll. */
    NOT_STARTED,
    /** The worker has stopped claiming jobs and lets running attempts finish. */
    DRAINING,
    /**
     * A worker thread has died, cannot load a class, or has made no progress for {@link
     * Worker.Builder#stallThreshold}. This state also applies if {@linkplain WorkerHealth#stuck()
     * stuck} attempts have occupied all slots, or all connections for handoffs, for that long while
     * the database was reachable, or if the thread pool does not start attempts.
     */
    STALLED,
    /**
     * The database is unreachable, busy or short of resources, or attempts get no connection. The
     * worker keeps retrying.
     */
    UNAVAILABLE,
    /**
     * The store ID, epoch, schema, grants or session settings do not match what the worker needs.
     */
    INCOMPATIBLE,
    /** The worker has shut down. */
    STOPPED
  }
}
