package dev.handofffence.internal.handoff;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.TransactionOutcome;
import dev.handofffence.internal.handoff.TransactionOutcomeSql.Answer;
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

/** Asks the store itself, each time on a connection that had no part in the transaction. */
public final class StoreTransactionOutcomes implements TransactionOutcomes {

  private static final String NEVER_GIVEN_OUT = "22023";

  private final DataSource runtime;
  private final StoreIdentity store;

  /** Opens nothing. */
  public StoreTransactionOutcomes(DataSource runtime, StoreIdentity store) {
    this.runtime = Objects.requireNonNull(runtime, "runtime");
    this.store = Objects.requireNonNull(store, "store");
  }

  @Override
  public TransactionOutcome outcomeOf(TransactionId transaction) {
    requireOwn(transaction.store());
    Answer answer =
        AutocommitConnection.withAnyIsolation(
            runtime,
            "Resolving a transaction's outcome",
            connection ->
                new Restoration(SqlSession.of(connection))
                    .send(session -> ask(session.connection(), transaction)));
    requireAuthority(answer);
    return outcome(answer, transaction);
  }

  private void requireOwn(StoreIdentity transactions) {
    if (!transactions.storeId().equals(store.storeId())) {
      throw new FenceException(Problem.STORE_MISMATCH, "a transaction of another store");
    }
    if (!transactions.epoch().equals(store.epoch())) {
      throw new FenceException(Problem.EPOCH_MISMATCH, "a transaction of another epoch");
    }
  }

  /** After a restore the server may never have heard of the id; the store row says so first. */
  private static Answer ask(Connection connection, TransactionId transaction) throws SQLException {
    try {
      return TransactionOutcomeSql.ask(connection, transaction);
    } catch (SQLException e) {
      if (NEVER_GIVEN_OUT.equals(e.getSQLState())) {
        return TransactionOutcomeSql.identify(connection);
      }
      throw e;
    }
  }

  private void requireAuthority(Answer answer) {
    Optional<Problem> problem = StoreCheck.problem(answer.store(), store);
    if (problem.isPresent()) {
      throw new FenceException(problem.get());
    }
    if (answer.inRecovery()) {
      throw new FenceException(
          Problem.STORE_MISMATCH, "the server is a read-only standby: connect to the primary");
    }
  }

  private static TransactionOutcome outcome(Answer answer, TransactionId transaction) {
    TransactionOutcome ofAll = outcome(answer.status());
    if (ofAll != TransactionOutcome.COMMITTED) {
      return ofAll;
    }
    // After a crash another transaction may have got the id. It has not locked the permit.
    return answer.lastLocker() == transaction.lastLocker()
        ? outcome(answer.handoffStatus()) // the caller may have rolled back to a savepoint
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
