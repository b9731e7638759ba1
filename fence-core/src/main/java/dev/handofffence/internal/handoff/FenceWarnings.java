package dev.handofffence.internal.handoff;

import dev.handofffence.TransactionRunner;
import dev.handofffence.internal.jdbc.CallersTransaction;
import java.sql.SQLException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jooq.Configuration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns about risky uses of the fence in a transaction that the application began. Each warning is
 * logged once per queue, or once per contract if it names one. Thread-safe.
 */
final class FenceWarnings {

  private static final Logger LOG = LoggerFactory.getLogger("dev.handofffence.handoff");

  private final AtomicBoolean warnedAboutTimeouts = new AtomicBoolean();
  private final AtomicBoolean warnedAboutCallCount = new AtomicBoolean();
  private final Set<String> bypassingContracts = ConcurrentHashMap.newKeySet();

  /**
   * Warns if the application has begun the handoff's transaction itself, through {@code
   * Handoff.in}, without the transaction manager of its framework, such as Spring. This is not an
   * error, because an authorization that uses only that transaction is still correct.
   */
  void checkManager(String contract, TransactionRunner runner, Configuration transaction) {
    if (!bypassingContracts.contains(contract)
        && isBypassed(runner, transaction)
        && bypassingContracts.add(contract)) {
      LOG.warn(
          "Contract {}: the transaction that in(..) begins is not your framework's. If the authorization"
              + " uses a repository, an EntityManager or a @Transactional service, their locks do not"
              + " protect the handoff, and their writes survive a denial. Leave in(..) out, or begin"
              + " the transaction with the framework, as with TransactionTemplate or"
              + " QuarkusTransaction. See docs/guides/handoff.md.",
          contract);
    }
  }

  private static boolean isBypassed(TransactionRunner runner, Configuration transaction) {
    try {
      return CallersTransaction.use(transaction, runner::isBypassedBy);
    } catch (SQLException e) {
      LOG.debug("Cannot compare the transaction with that of the framework", e);
      return true;
    }
  }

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
