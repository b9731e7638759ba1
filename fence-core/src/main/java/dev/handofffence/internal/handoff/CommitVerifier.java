package dev.handofffence.internal.handoff;

import dev.handofffence.FenceException;
import dev.handofffence.HandoffNotCommittedException;
import dev.handofffence.Problem;
import dev.handofffence.TransactionOutcome;
import dev.handofffence.generated.enums.PermitState;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.jdbc.SqlFunction;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.store.Claim;
import dev.handofffence.internal.store.StoreCheck;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;
import org.jooq.exception.DataAccessException;
import org.jspecify.annotations.Nullable;

/**
 * Verifies that a handoff has committed, by reading its handoff record on another connection to the
 * primary (protocol section 6). Thread-safe.
 *
 * <p>The result of {@code Connection.commit()} does not show whether the transaction committed. The
 * method returns normally if PostgreSQL rolls back because of an earlier error that the application
 * caught. Conversely, the method throws if the commit succeeds but the response is lost.
 */
public final class CommitVerifier {

  // The SQLSTATEs that the verification queries can raise. The query for the transaction's status
  // raises the first if the server has not assigned that ID. The query for the handoff record
  // raises the second on a standby, because it includes a row lock.
  private static final String UNASSIGNED_TRANSACTION_ID = "22023";
  private static final String READ_ONLY = "25006";

  private final DataSource runtime;
  private final StoreIdentity store;

  public CommitVerifier(DataSource runtime, StoreIdentity store) {
    this.runtime = Objects.requireNonNull(runtime, "runtime");
    this.store = Objects.requireNonNull(store, "store");
  }

  /**
   * Throws {@link HandoffNotCommittedException} unless the commit is verified.
   *
   * @throws FenceException {@code STORE_UNAVAILABLE} if the store or its synchronous standby is
   *     unreachable, {@code STORE_MISMATCH} if the data source connects to a different store or to
   *     a standby, {@code EPOCH_MISMATCH} if the epoch is not the expected one
   */
  void requireCommitted(Claim claim, HandoffDecision handoff) {
    TransactionOutcome outcome = query(connection -> outcome(connection, claim, handoff));
    if (outcome != TransactionOutcome.COMMITTED) {
      throw new HandoffNotCommittedException(outcome);
    }
  }

  /**
   * Returns true if the claim has a handoff record, or if the query for that record fails. The
   * worker uses this check before it accepts an executor's success.
   */
  boolean mayHaveCommitted(Claim claim) {
    try {
      return query(connection -> TransactionOutcomeSql.hasRecord(connection, claim));
    } catch (FenceException | DataAccessException e) {
      return true; // a database outage must not make the worker reject the executor's success
    }
  }

  private <T> T query(SqlFunction<T> statements) {
    return AutocommitConnection.withAnyIsolation(
        runtime,
        "Verifying the commit of a handoff",
        connection -> new NetworkTimeout().execute(connection, statements));
  }

  private TransactionOutcome outcome(Connection connection, Claim claim, HandoffDecision handoff)
      throws SQLException {
    Optional<TransactionOutcome> recorded = recordedOutcome(connection, claim, handoff);
    if (recorded.isPresent()) {
      return recorded.get();
    }
    Optional<Problem> problem =
        StoreCheck.check(StoreSql.store(RoundTrip.query(connection, StoreSql.READ)), store);
    if (problem.isPresent()) {
      throw new FenceException(problem.get());
    }
    return switch (String.valueOf(status(connection, handoff))) {
      // Look for the record again, because the commit may have happened just now. If it is still
      // missing, either a rollback to a savepoint removed it, or the status belongs to another
      // transaction that received the same ID after a server crash.
      case "committed" ->
          recordedOutcome(connection, claim, handoff).orElse(TransactionOutcome.ABORTED);
      case "aborted" -> TransactionOutcome.ABORTED;
      case "in progress" -> TransactionOutcome.IN_PROGRESS;
      default -> TransactionOutcome.UNKNOWN;
    };
  }

  /**
   * Looks up the handoff record, and returns empty if it is missing. If the record exists but the
   * permit has left its initial state, {@code admitted}, the claim has ended. The result is then
   * {@code UNKNOWN}, which prevents the send.
   */
  private Optional<TransactionOutcome> recordedOutcome(
      Connection connection, Claim claim, HandoffDecision handoff) throws SQLException {
    try {
      return TransactionOutcomeSql.verify(connection, store, claim, handoff.handoffId())
          .map(permit ->
              permit == PermitState.admitted
                  ? TransactionOutcome.COMMITTED
                  : TransactionOutcome.UNKNOWN);
    } catch (SQLException e) {
      if (READ_ONLY.equals(e.getSQLState())) {
        throw new FenceException(
            Problem.STORE_MISMATCH, "the server is a read-only standby: connect to the primary", e);
      }
      throw e;
    }
  }

  /**
   * Returns PostgreSQL's status of the handoff's transaction, or null if the server does not know
   * the transaction.
   */
  private static @Nullable String status(Connection connection, HandoffDecision handoff)
      throws SQLException {
    try {
      return TransactionOutcomeSql.status(connection, handoff.transactionId());
    } catch (SQLException e) {
      if (UNASSIGNED_TRANSACTION_ID.equals(e.getSQLState())) {
        return null;
      }
      throw e;
    }
  }
}
