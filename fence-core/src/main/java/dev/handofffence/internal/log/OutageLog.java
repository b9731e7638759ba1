package dev.handofffence.internal.log;

import java.time.Duration;
import org.slf4j.Logger;

/**
 * Logs a recurring failure when it starts, then once a minute (after 5 seconds if the reason
 * changes), and on recovery. Thread-safe.
 */
public final class OutageLog {

  private static final long CHANGE_NANOS = Duration.ofSeconds(5).toNanos();
  private static final long REPEAT_NANOS = Duration.ofMinutes(1).toNanos();

  private final Logger log;
  private final String operation;
  private boolean failing;
  private String lastReason = "";
  private long startedAt;
  private long warnedAt;
  private int failures;

  /** Creates a log for one operation, such as "Renewing leases". */
  public OutageLog(Logger log, String operation) {
    this.log = log;
    this.operation = operation;
  }

  /**
   * Records a failure. The reason must be a constant, a code or a SQLSTATE, never a server message.
   */
  public synchronized void failed(String reason) {
    long now = System.nanoTime();
    if (!failing) {
      failing = true;
      startedAt = now;
      failures = 0;
    }
    failures++;
    if (failures == 1 || shouldLogAgain(reason, now - warnedAt)) {
      log.warn("{} failed: {} (failure {})", operation, reason, failures);
      lastReason = reason;
      warnedAt = now;
    }
  }

  public synchronized void succeeded() {
    if (failing) {
      Duration outage = Duration.ofNanos(System.nanoTime() - startedAt);
      log.info("{} recovered after {} and {} failures", operation, outage, failures);
      failing = false;
    }
  }

  private boolean shouldLogAgain(String reason, long sinceWarning) {
    return sinceWarning >= (reason.equals(lastReason) ? REPEAT_NANOS : CHANGE_NANOS);
  }
}
