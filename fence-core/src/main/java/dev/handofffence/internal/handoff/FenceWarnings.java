package dev.handofffence.internal.handoff;

import java.util.EnumSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs each kind of unsafe session configuration once. Thread-safe. */
public final class FenceWarnings {

  private static final Logger LOG = LoggerFactory.getLogger("dev.handofffence.handoff");

  private final Set<Warning> reported = EnumSet.noneOf(Warning.class);

  FenceWarnings() {}

  enum Warning {

    /** The fence does not set timeouts in the caller's transaction. */
    UNBOUNDED_TIMEOUT(
        "A handoff ran in a transaction where lock_timeout, statement_timeout or"
            + " idle_in_transaction_session_timeout is 0: a stalled process can block its job"
            + " indefinitely. Set all three for the role; fence doctor prints the statements."),
    /** PostgreSQL caches 64 subtransactions of a transaction; each call uses two. */
    MANY_CALLS(
        "More than 30 handoffs ran in one transaction: its subtransactions overflow PostgreSQL's"
            + " cache of 64 and slow down every session. Commit more often.");

    private final String text;

    Warning(String text) {
      this.text = text;
    }
  }

  void report(Warning warning) {
    synchronized (reported) {
      if (!reported.add(warning)) {
        return;
      }
    }
    LOG.warn(warning.text);
  }
}
