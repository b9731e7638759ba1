package dev.handofffence.internal.handoff;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Timeouts of the handoff transactions that the library begins. Null means the session's value, or
 * the default if the session has no limit.
 */
public record HandoffTimeouts(
    @Nullable Duration lock, @Nullable Duration statement, @Nullable Duration idle) {

  static final Duration DEFAULT_LOCK = Duration.ofSeconds(10);
  static final Duration DEFAULT_STATEMENT = Duration.ofSeconds(30);
  static final Duration DEFAULT_IDLE = Duration.ofMinutes(1);
  static final HandoffTimeouts UNSET = new HandoffTimeouts(null, null, null);

  public HandoffTimeouts {
    requireInRange("lock", lock);
    requireInRange("statement", statement);
    requireInRange("idle", idle);
    Duration limit = statement == null ? DEFAULT_STATEMENT : statement;
    if (lock != null && lock.compareTo(limit) >= 0) {
      throw new FenceException(
          Problem.INVALID_REQUEST,
          "the handoff lock timeout is %s; it must be below the handoff statement timeout of %s"
              .formatted(lock, limit));
    }
  }

  private static void requireInRange(String name, @Nullable Duration timeout) {
    if (timeout != null
        && (timeout.compareTo(Duration.ofMillis(1)) < 0
            || timeout.compareTo(Duration.ofDays(1)) > 0)) {
      throw new FenceException(
          Problem.INVALID_REQUEST,
          "the handoff %s timeout is %s; it must be between 1 ms and 1 day"
              .formatted(name, timeout));
    }
  }
}
