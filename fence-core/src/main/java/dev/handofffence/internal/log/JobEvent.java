package dev.handofffence.internal.log;

import static java.util.Optional.empty;

import dev.handofffence.WorkListener;
import dev.handofffence.WorkState;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;

/**
 * The event that listeners receive about an attempt, a completion callback or a reconciler call. It
 * also supplies the logging context.
 */
public record JobEvent(
    String contract,
    String scope,
    UUID workId,
    int attempt,
    Optional<WorkState> state,
    Optional<String> code,
    boolean hasFailed,
    Optional<Throwable> error,
    Duration duration,
    Map<String, String> headers)
    implements WorkListener.Event {

  /**
   * Creates an event that only identifies the attempt or call. Use {@link #with} to add what
   * happened.
   */
  public static JobEvent of(
      String contract, String scope, UUID workId, int attempt, Map<String, String> headers) {
    return new JobEvent(
        contract, scope, workId, attempt, empty(), empty(), false, empty(), Duration.ZERO, headers);
  }

  public JobEvent with(
      @Nullable WorkState state,
      @Nullable String code,
      boolean hasFailed,
      @Nullable ApplicationError error,
      long durationNanos) {
    return new JobEvent(
        contract,
        scope,
        workId,
        attempt,
        Optional.ofNullable(state),
        Optional.ofNullable(code),
        hasFailed,
        Optional.ofNullable(error).map(ApplicationError::throwable),
        Duration.ofNanos(durationNanos),
        headers);
  }

  /** A task that may throw a checked exception. */
  public interface Task<E extends Exception> {
    void run() throws E;
  }

  /**
   * Runs a task with this job in the logging context. Restores the previous context afterward,
   * which also removes entries that the task added.
   */
  public <E extends Exception> void runWithMdc(Task<E> task) throws E {
    Map<String, String> previous = MDC.getCopyOfContextMap();
    try {
      MDC.put("fence.job_id", workId.toString());
      MDC.put("fence.contract", contract);
      MDC.put("fence.scope", scope);
      MDC.put("fence.attempt", Integer.toString(attempt));
      task.run();
    } finally {
      if (previous == null) {
        MDC.clear();
      } else {
        MDC.setContextMap(previous);
      }
    }
  }

  /** Omits the scope and headers, which may identify a customer. */
  @Override
  public String toString() {
    return "Event[contract=%s, workId=%s, attempt=%d]".formatted(contract, workId, attempt);
  }
}
