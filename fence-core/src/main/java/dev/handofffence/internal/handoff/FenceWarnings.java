package dev.handofffence.internal.handoff;

import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns about risky uses of the fence in a transaction that the application began. Each warning is
 * logged once per queue. Thread-safe.
 */
final class FenceWarnings {

  private static final Logger LOG = LoggerFactory.getLogger("dev.handofffence.handoff");

  private final AtomicBoolean warnedAboutTimeouts = new AtomicBoolean();
  private final AtomicBoolean warnedAboutCallCount = new AtomicBoolean();

  void check(EntryState entry, CallCount calls) {
    if (entry.hasUnboundedTimeout() && !warnedAboutTimeouts.getAndSet(true)) {
      LOG.warn(
          "A handoff ran in a transaction where lock_timeout, statement_timeout or"
              + " idle_in_transaction_session_timeout is 0: a stalled process can block its job"
              + " indefinitely. Set all three for the role; fence doctor prints the statements.");
    }
    if (calls.isOverLimit() && !warnedAboutCallCount.getAndSet(true)) {
      LOG.warn(
          "More than 30 handoffs ran in one transaction. Each uses up to two subtransactions,"
              + " and more than 64 of those slow down every PostgreSQL session. Commit more often.");
    }
  }
}
