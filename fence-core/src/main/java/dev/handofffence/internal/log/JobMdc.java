package dev.handofffence.internal.log;

import java.util.Map;
import java.util.UUID;
import org.slf4j.MDC;

/** Adds a job to the logging context of the current thread. */
public final class JobMdc {

  private JobMdc() {}

  /**
   * Runs a task and then restores the previous context, which also removes the task's own entries.
   */
  public static void run(UUID workId, String contract, String scope, int attempt, Runnable task) {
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
}
