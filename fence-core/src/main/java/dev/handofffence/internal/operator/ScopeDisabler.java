package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.OPERATOR_COMMAND;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.BlockingBackends;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.operator.AuditInfo;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;

/** Permanently disables a scope in one transaction. */
public final class ScopeDisabler {

  private final StoreIdentity store;
  private final DataSource operator;

  public ScopeDisabler(StoreIdentity store, DataSource operator) {
    this.store = store;
    this.operator = operator;
  }

  /**
   * Disables a scope and suspends its jobs. The lock is requested in 200 ms attempts, so that other
   * transactions do not queue behind it for the whole timeout.
   *
   * @param audit must have an actor and a command ID
   * @see dev.handofffence.operator.WorkOperator#disableScope
   */
  public long disable(String scope, AuditInfo audit, Duration timeout) {
    Command command = new Command(CommandKind.DISABLE_SCOPE, scope, audit, "");
    Binds binds =
        command
            .binds(List.of(CommandPreambleSql.NO_WORK))
            .set(StoreSql.LOCK_TIMEOUT, TimeUnit.MICROSECONDS.convert(timeout));
    return LockTimeouts.inTransaction(
        operator, "Disabling a scope", transaction -> disable(transaction, command, binds));
  }

  /** Returns the number of jobs that {@link #disable} would suspend, without locking or writing. */
  long dryRun(String scope, AuditInfo audit) {
    Binds binds =
        new Command(CommandKind.DISABLE_SCOPE, scope, audit, "")
            .binds(List.of(CommandPreambleSql.NO_WORK));
    RoundTrip count =
        new RoundTrip()
            .add(CommandSql.PREAMBLE, binds)
            .add(CommandSql.READ, binds)
            .add(Script.of(DisableSql.COUNT), binds);
    Results results =
        AutocommitConnection.with(
            operator, "Counting the jobs of a scope", connection -> count.send(connection, null));
    if (!CommandState.of(results, store).scopeExists()) {
      throw new FenceException(Problem.SCOPE_NOT_FOUND);
    }
    return results.of(DisableSql.COUNT).single().get(DisableSql.SUSPENDED);
  }

  private long disable(Connection transaction, Command command, Binds binds) throws SQLException {
    CommandState state = CommandState.of(lock(transaction, binds), store);
    Row previous = state.previous().get(command.idFor(CommandPreambleSql.NO_WORK));
    if (previous != null) {
      if (!command.hasFingerprint(previous.get(OPERATOR_COMMAND.FINGERPRINT))) {
        throw new FenceException(Problem.IDEMPOTENCY_CONFLICT);
      }
      return previous.get(OPERATOR_COMMAND.AFFECTED);
    } else if (!state.scopeExists()) {
      throw new FenceException(Problem.SCOPE_NOT_FOUND);
    } else if (state.scopeIsDisabled()) {
      return 0;
    }
    long suspended =
        RoundTrip.execute(transaction, DisableSql.DISABLE, binds)
            .of(DisableSql.SUSPEND_ALL)
            .single()
            .get(DisableSql.SUSPENDED);
    RoundTrip.execute(transaction, CommandSql.RECORD, binds.set(CommandSql.AFFECTED, suspended));
    return suspended;
  }

  private static Results lock(Connection transaction, Binds binds) throws SQLException {
    try {
      return new RoundTrip()
          .add(CommandSql.BEGIN, binds)
          .add(DisableSql.LOCK, binds)
          .add(CommandSql.READ, binds)
          .send(transaction, null);
    } catch (SQLException e) {
      if (LockTimeouts.LOCK_NOT_AVAILABLE.equals(e.getSQLState())) {
        throw new FenceException(
            Problem.COMMAND_IN_PROGRESS,
            "sessions " + BlockingBackends.namedIn(e) + " are using the scope",
            e);
      }
      throw e;
    }
  }
}
