package dev.handofffence.internal.log;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Limits the log output of an operation that keeps failing. This class logs the first failure, a
 * reminder every minute, and the recovery. If the reason for the failure changes, the minimum
 * interval between warnings is 5 seconds instead of a minute. Thread-safe.
 */
public final class OutageLog {

  private static final long NEW_REASON_INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();
  private static final long SAME_REASON_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

  private final FailureLog bugs = new FailureLog(System::nanoTime);
  private final Logger log;
  private final String operation;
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
   * Records a failure. The reason is logged, so it must be a constant, a code or a SQLSTATE. A
   * message from the database server may contain application data.
   *
   * @param bug an unexpected exception for {@link FailureLog#warn}, or null if the reason says
   *     enough
   */
  public synchronized void failed(String reason, @Nullable ApplicationError bug) {
    long now = System.nanoTime();
    failures++;
    if (failures == 1) {
      startedAt = now;
    }
    long interval =
        reason.equals(lastReason) ? SAME_REASON_INTERVAL_NANOS : NEW_REASON_INTERVAL_NANOS;
    if (failures == 1 || now - warnedAt >= interval) {
      String message = operation + " failed: " + reason + " (failure " + failures + ")";
      if (bug == null) {
        log.warn(message);
      } else {
        bugs.warn(log, operation, message, bug);
      }
      lastReason = reason;
      warnedAt = now;
    }
  }

  public synchronized void succeeded() {
    if (failures > 0) {
      Duration outage = Duration.ofNanos(System.nanoTime() - startedAt);
      log.info("{} recovered after {} and {} failures", operation, outage, failures);
      failures = 0;
    }
  }
}
