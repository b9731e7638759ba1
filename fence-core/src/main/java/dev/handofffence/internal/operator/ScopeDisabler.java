package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.OPERATOR_COMMAND;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.jdbc.OwnTransaction;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.BlockingBackends;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.operator.AuditInfo;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;

/** Disables scopes for good, each in one transaction. */
public final class ScopeDisabler {

  private final StoreIdentity store;
  private final DataSource operator;

  /** Opens nothing. */
  public ScopeDisabler(StoreIdentity store, DataSource operator) {
    this.store = store;
    this.operator = operator;
  }

  /**
   * Disables a scope and suspends its Work. Waits for the transactions that use the scope, in
   * slices of 200 ms between which it lets others pass.
   *
   * @param decision a complete one
   * @return how many Works were suspended, also when the same decision did that before; 0 when
   *     another one did
   * @throws FenceException DUR113 when there is no such scope, DUR102 when the id was used with
   *     another content, DUR118 when transactions are in the way until patience runs out
   */
  public long disable(String scope, AuditInfo decision, Duration patience) {
    Command command = new Command(CommandKind.DISABLE_SCOPE, scope, decision, "");
    Binds binds =
        command
            .binds(List.of(CommandPreambleSql.NO_WORK))
            .set(StoreSql.LOCK_TIMEOUT, TimeUnit.MICROSECONDS.convert(patience));
    return Refusable.run(
        () ->
            OwnTransaction.run(
                operator,
                "Disabling a tenant",
                transaction -> disable(transaction, command, binds)));
  }

  private long disable(Connection transaction, Command command, Binds binds) throws SQLException {
    CommandStart start = CommandStart.of(lock(transaction, binds), store);
    Row before = start.performed().get(command.idFor(CommandPreambleSql.NO_WORK));
    if (before != null) {
      if (!command.hasFingerprint(before.get(OPERATOR_COMMAND.FINGERPRINT))) {
        throw new FenceException(Problem.IDEMPOTENCY_CONFLICT);
      }
      return before.get(OPERATOR_COMMAND.AFFECTED);
    } else if (!start.scopeExists()) {
      throw new FenceException(Problem.SCOPE_NOT_FOUND);
    } else if (start.scopeIsDisabled()) {
      return 0;
    }
    long suspended =
        new RoundTrip()
            .add(DisableSql.DISABLE, binds)
            .send(transaction, null)
            .get(0)
            .get(0)
            .get(DisableSql.SUSPENDED);
    new RoundTrip()
        .add(CommandSql.RECORD, binds.set("affected", suspended))
        .send(transaction, null);
    return suspended;
  }

  private static List<Rows> lock(Connection transaction, Binds binds) throws SQLException {
    try {
      return new RoundTrip()
          .add(CommandSql.BEGIN, binds)
          .add(DisableSql.LOCK, binds)
          .add(CommandSql.READ, binds)
          .send(transaction, null);
    } catch (SQLException e) {
      if (Refusable.LOCK_NOT_AVAILABLE.equals(e.getSQLState())) {
        throw new FenceException(
            Problem.COMMAND_IN_PROGRESS,
            "sessions " + BlockingBackends.namedIn(e) + " use the tenant",
            e);
      }
      throw e;
    }
  }
}
