package dev.handofffence.internal.handoff;

import dev.handofffence.FenceException;
import dev.handofffence.HandoffNotCommittedException;
import dev.handofffence.Problem;
import dev.handofffence.TransactionOutcome;
import dev.handofffence.internal.handoff.TransactionOutcomeSql.ServerStatus;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.sql.SqlSession;
import dev.handofffence.internal.store.StoreCheck;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.TransactionId;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Verifies commits on a fresh connection to the primary (protocol section 6). Thread-safe.
 *
 * <p>{@code Connection.commit()} is not enough: it returns normally if PostgreSQL rolled back after
 * a swallowed error, and it throws if only the response to a successful commit was lost.
 */
public final class CommitVerifier {

  private static final String UNASSIGNED_TRANSACTION_ID = "22023";

  private final DataSource runtime;
  private final StoreIdentity store;

  public CommitVerifier(DataSource runtime, StoreIdentity store) {
    this.runtime = Objects.requireNonNull(runtime, "runtime");
    this.store = Objects.requireNonNull(store, "store");
  }

  /** Throws {@link HandoffNotCommittedException} unless the commit is verified. */
  void requireCommitted(TransactionId transaction) {
    TransactionOutcome outcome = outcomeOf(transaction);
    if (outcome != TransactionOutcome.COMMITTED) {
      throw new HandoffNotCommittedException(outcome);
    }
  }

  /**
   * Queries the outcome of a handoff's transaction.
   *
   * @throws FenceException DUR103 if the store is unreachable, DUR115 if it is another store or a
   *     standby, DUR108 if the epoch differs
   */
  TransactionOutcome outcomeOf(TransactionId transaction) {
    requireOwn(transaction.store());
    ServerStatus result =
        AutocommitConnection.withAnyIsolation(
            runtime,
            "Resolving a transaction's outcome",
            connection ->
                new Cleanup(SqlSession.of(connection))
                    .send(session -> query(session.connection(), transaction)));
    requireAuthority(result);
    return outcome(result, transaction);
  }

  private void requireOwn(StoreIdentity transactions) {
    if (!transactions.storeId().equals(store.storeId())) {
      throw new FenceException(Problem.STORE_MISMATCH, "the transaction belongs to another store");
    }
    if (!transactions.epoch().equals(store.epoch())) {
      throw new FenceException(Problem.EPOCH_MISMATCH, "the transaction belongs to another epoch");
    }
  }

  /** A restored server may not know the id. A store or epoch mismatch then takes precedence. */
  private static ServerStatus query(Connection connection, TransactionId transaction)
      throws SQLException {
    try {
      return TransactionOutcomeSql.query(connection, transaction);
    } catch (SQLException e) {
      if (UNASSIGNED_TRANSACTION_ID.equals(e.getSQLState())) {
        return TransactionOutcomeSql.identify(connection);
      }
      throw e;
    }
  }

  private void requireAuthority(ServerStatus result) {
    Optional<Problem> problem = StoreCheck.problem(result.store(), store);
    if (problem.isPresent()) {
      throw new FenceException(problem.get());
    }
    if (result.inRecovery()) {
      throw new FenceException(
          Problem.STORE_MISMATCH, "the server is a read-only standby: connect to the primary");
    }
  }

  private static TransactionOutcome outcome(ServerStatus result, TransactionId transaction) {
    TransactionOutcome topLevel = outcome(result.status());
    if (topLevel != TransactionOutcome.COMMITTED) {
      return topLevel;
    }
    // A transaction that reused the id after a crash will not have locked the permit.
    return result.lastLocker() == transaction.lastLocker()
        ? outcome(result.handoffStatus()) // the caller may have rolled back to a savepoint
        : TransactionOutcome.UNKNOWN;
  }

  private static TransactionOutcome outcome(@Nullable String status) {
    return switch (String.valueOf(status)) {
      case "committed" -> TransactionOutcome.COMMITTED;
      case "aborted" -> TransactionOutcome.ABORTED;
      case "in progress" -> TransactionOutcome.IN_PROGRESS;
      default -> TransactionOutcome.UNKNOWN;
    };
  }
}
