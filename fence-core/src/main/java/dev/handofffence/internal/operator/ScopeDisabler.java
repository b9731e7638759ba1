package dev.handofffence.internal.operator;

import static dev.handofffence.internal.operator.OperatorSql.NO_WORK;
import static dev.handofffence.internal.operator.OperatorSql.ROW_COUNT;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.BlockingBackends;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.operator.AuditInfo;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;

/** Permanently disables a scope in one transaction. */
public record ScopeDisabler(StoreIdentity store, DataSource operator) {

  private static final String KIND = "disable_scope";

  /**
   * Disables a scope and suspends its jobs. This method requests the scope lock repeatedly until
   * {@code timeout} expires. Each request waits at most 200 ms, because other transactions queue
   * behind a waiting request.
   *
   * @param audit must have an actor and a command ID
   * @see dev.handofffence.operator.WorkOperator#disableScope
   */
  public long disable(String scope, AuditInfo audit, Duration timeout) {
    Command command = new Command(store, KIND, audit, "");
    Binds binds = command.bindSetting(scope, NO_WORK);
    binds.set(StoreSql.LOCK_TIMEOUT, TimeUnit.MICROSECONDS.convert(timeout));
    return LockTimeouts.inTransaction(
        operator, "Disabling a scope", tx -> disable(tx, command, binds));
  }

  /** Returns the number of jobs that {@link #disable} would suspend, without locking or writing. */
  long dryRun(String scope, AuditInfo audit) {
    Command command = new Command(store, KIND, audit, "");
    Binds binds = command.bindSetting(scope, NO_WORK);
    Script count =
        Script.of(OperatorSql.USE_SCOPE, ScopeAdminSql.COUNT_TO_SUSPEND).then(CommandSql.READ);
    Results results =
        AutocommitConnection.with(
            operator, "Counting the jobs of a scope", tx -> command.read(tx, count, binds));
    CommandSql.requireScope(results);
    return results.of(ScopeAdminSql.COUNT_TO_SUSPEND).single().get(ROW_COUNT);
  }

  private static long disable(Connection tx, Command command, Binds binds) throws SQLException {
    Results locked = lock(tx, command, binds);
    Optional<Long> previous = command.previousResult(locked);
    if (previous.isPresent() || CommandSql.isScopeDisabled(locked)) {
      return previous.orElse(0L);
    }
    CommandSql.requireScope(locked);
    Results disabled = RoundTrip.execute(tx, ScopeAdminSql.DISABLE, binds);
    long suspended = disabled.of(ScopeAdminSql.SUSPEND_ALL).single().get(ROW_COUNT);
    RoundTrip.execute(tx, CommandSql.RECORD, binds.set(CommandSql.AFFECTED, suspended));
    return suspended;
  }

  private static Results lock(Connection tx, Command command, Binds binds) throws SQLException {
    try {
      return command.read(
          tx, CommandSql.BEGIN.then(ScopeAdminSql.LOCK).then(CommandSql.READ), binds);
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
