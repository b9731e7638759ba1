package dev.handofffence.worker;

import dev.handofffence.Problem;
import java.util.Optional;

/** How a worker is. */
public interface WorkerHealth {

  default boolean isHealthy() {
    return state() == State.HEALTHY;
  }

  State state();

  /** Returns what is wrong; also of a healthy worker, while Work is taken all the same. */
  Optional<Problem> problem();

  /** Returns what was observed, without any text of the application. */
  Optional<String> detail();

  /** Returns the number of attempts that have begun and are not recorded as ended. */
  int running();

  /** Returns the number of attempts that may run at once. */
  int concurrency();

  /** Returns the number of places that are kept by attempts past their timeout. */
  int stuck();

  /** State of a worker. */
  enum State {
    /** It takes Work. */
    HEALTHY,
    /** It has not looked for Work yet. */
    NOT_STARTED,
    /** It takes no more Work, and lets attempts end. */
    DRAINING,
    /** It makes no progress. */
    STALLED,
    /** The database cannot be used now; the worker tries again. */
    UNAVAILABLE,
    /** Schema, epoch or grants are not as this version needs them. */
    INCOMPATIBLE,
    /** It has ended. */
    STOPPED
  }
}
