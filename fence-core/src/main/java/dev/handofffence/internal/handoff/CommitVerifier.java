package dev.handofffence.internal.handoff;

import dev.handofffence.FenceException;
import dev.handofffence.HandoffNotCommittedException;
import dev.handofffence.Problem;
import dev.handofffence.TransactionOutcome;
import dev.handofffence.generated.enums.PermitState;
import dev.handofffence.internal.dispatch.Claim;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.jdbc.SqlFunction;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.SqlSession;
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
 * Verifies commits on a fresh connection to the primary (protocol section 6). Thread-safe.
 *
 * <p>{@code Connection.commit()} is not enough: it returns normally if PostgreSQL rolled back after
 * a swallowed error, and it throws if only the response to a successful commit was lost.
 */
public final class CommitVerifier {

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
   * @throws FenceException DUR103 if the store or its synchronous standby is unreachable, DUR115 if
   *     it is another store or a standby, DUR108 if the epoch differs
   */
  void requireCommitted(Claim claim, HandoffDecision handoff) {
    TransactionOutcome outcome = query(connection -> outcome(connection, claim, handoff));
    if (outcome != TransactionOutcome.COMMITTED) {
      throw new HandoffNotCommittedException(outcome);
    }
  }

  /** Returns false if the claim has no committed handoff. */
  boolean mayHaveCommitted(Claim claim) {
    try {
      return query(connection -> TransactionOutcomeSql.hasRecord(connection, claim));
    } catch (FenceException | DataAccessException e) {
      return true; // an outage must not discard a reported success
    }
  }

  private <T> T query(SqlFunction<T> statements) {
    return AutocommitConnection.withAnyIsolation(
        runtime,
        "Verifying the commit of a handoff",
        connection ->
            new Cleanup(SqlSession.of(connection), TransactionOwner.LIBRARY)
                .send(session -> statements.apply(connection)));
  }

  private TransactionOutcome outcome(Connection connection, Claim claim, HandoffDecision handoff)
      throws SQLException {
    Optional<TransactionOutcome> recorded = recordedOutcome(connection, claim, handoff);
    if (recorded.isPresent()) {
      return recorded.get();
    }
    Optional<Problem> problem =
        StoreCheck.problem(StoreSql.store(RoundTrip.query(connection, StoreSql.READ)), store);
    if (problem.isPresent()) {
      throw new FenceException(problem.get());
    }
    return switch (String.valueOf(status(connection, handoff))) {
      // It committed just now, was rolled back to a savepoint, or its id was reused after a crash.
      case "committed" ->
          recordedOutcome(connection, claim, handoff).orElse(TransactionOutcome.ABORTED);
      case "aborted" -> TransactionOutcome.ABORTED;
      case "in progress" -> TransactionOutcome.IN_PROGRESS;
      default -> TransactionOutcome.UNKNOWN;
    };
  }

  /** A settled permit means that the claim has ended, so the handoff no longer allows a send. */
  private Optional<TransactionOutcome> recordedOutcome(
      Connection connection, Claim claim, HandoffDecision handoff) throws SQLException {
    try {
      return TransactionOutcomeSql.verify(connection, store, claim, handoff.handoffId())
          .map(
              permit ->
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
