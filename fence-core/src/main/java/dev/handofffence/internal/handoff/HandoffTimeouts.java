package dev.handofffence.internal.handoff;

import static java.util.Objects.requireNonNullElse;

import dev.handofffence.internal.validation.Arguments;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The PostgreSQL timeouts for handoff transactions that the library begins. If a value is null, the
 * session's own timeout applies. If the session has none, the corresponding {@code DEFAULT_}
 * constant applies.
 *
 * @param lock the value for {@code lock_timeout}
 * @param statement the value for {@code statement_timeout}
 * @param idle the value for {@code idle_in_transaction_session_timeout}
 */
public record HandoffTimeouts(
    @Nullable Duration lock, @Nullable Duration statement, @Nullable Duration idle) {

  static final Duration DEFAULT_LOCK = Duration.ofSeconds(10);
  static final Duration DEFAULT_STATEMENT = Duration.ofSeconds(30);
  static final Duration DEFAULT_IDLE = Duration.ofMinutes(1);
  static final HandoffTimeouts UNSET = new HandoffTimeouts(null, null, null);

  public HandoffTimeouts {
    requireInRange("handoffLockTimeout", lock);
    requireInRange("handoffStatementTimeout", statement);
    requireInRange("handoffIdleTimeout", idle);
    Duration statementTimeout = statement == null ? DEFAULT_STATEMENT : statement;
    if (lock != null && lock.compareTo(statementTimeout) >= 0) {
      throw Arguments.invalid(
          "handoffLockTimeout must be less than handoffStatementTimeout (%s), but was %s"
              .formatted(Arguments.format(statementTimeout), Arguments.format(lock)));
    }
  }

  /** Returns timeouts under which no wait for a lock is longer than the limit. */
  HandoffTimeouts withLockAtMost(Duration limit) {
    boolean isShortest =
        limit.compareTo(requireNonNullElse(lock, DEFAULT_LOCK)) < 0
            && limit.compareTo(requireNonNullElse(statement, DEFAULT_STATEMENT)) < 0;
    return isShortest ? new HandoffTimeouts(limit, statement, idle) : this;
  }

  /** Returns the timeouts of a {@link SharedHandoff}, whose jobs all wait for each statement. */
  HandoffTimeouts shared() {
    HandoffTimeouts own = withLockAtMost(SharedHandoff.LOCK_TIMEOUT);
    boolean isShorter = statement != null && statement.compareTo(SharedHandoff.TIME_LIMIT) <= 0;
    return isShorter ? own : new HandoffTimeouts(own.lock, SharedHandoff.TIME_LIMIT, idle);
  }

  private static void requireInRange(String name, @Nullable Duration timeout) {
    if (timeout != null) {
      Arguments.between(name, timeout, Duration.ofMillis(1), Duration.ofDays(1));
    }
  }
}
