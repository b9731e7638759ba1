package dev.handofffence;

import java.time.Duration;
import java.util.Optional;
import java.util.UUID;

/**
 * Receives events for metrics, traces and tests. Called on the threads of the library, so it must
 * be quick. Its exceptions are logged and change nothing.
 */
public interface WorkListener {

  /** Called before a request is written; may add headers, such as the trace. */
  default <P, R> WorkRequest<P, R> beforeEnqueue(WorkRequest<P, R> request) {
    return request;
  }

  /** Called when Work was written; the transaction may still be rolled back. */
  default void onEnqueued(Event event) {}

  /**
   * Called on the executor's thread right before {@code execute}; it took as long as the Work has
   * waited since it was due.
   */
  default void onAttemptStarted(Event event) {}

  /**
   * Called on the executor's thread when a handoff was decided. The code is {@code prepared},
   * {@code denied}, {@code canceled}, {@code handoff_failed} or that of the refusal.
   */
  default void onHandoff(Event event) {}

  /** Called on the executor's thread right after {@code execute}; the code is that of the exit. */
  default void onAttemptFinished(Event event) {}

  /** Called when the lease of a running attempt was lost. */
  default void onLeaseLost(Event event) {}

  /** Called when the report of an attempt was recorded; the state says what follows. */
  default void onOutcomeRecorded(Event event) {}

  /** Facts of an event; later versions may add some. */
  interface Event {

    String contract();

    String scope();

    UUID workId();

    /** Returns the number of the attempt; 0 when none has begun. */
    int attempt();

    /** Returns the state after the event; empty when this process does not know it. */
    Optional<WorkState> state();

    Optional<String> code();

    /** Returns how long the step took that the event ends. */
    Duration duration();

    java.util.Map<String, String> headers();
  }
}
