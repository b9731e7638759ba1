package dev.handofffence.internal.operator;

import dev.handofffence.internal.jdbc.CallersTransaction;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SqlFailure;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import javax.sql.DataSource;

/** Cancels a job on behalf of the application, using the runtime role. */
public final class Cancellation {

  private static final String READ_ONLY = "25006";

  private final StoreIdentity store;
  private final DataSource runtime;

  public Cancellation(StoreIdentity store, DataSource runtime) {
    this.store = store;
    this.runtime = runtime;
  }

  /**
   * Cancels a job, or records the request, in a new transaction. A finished job is refused.
   *
   * @throws dev.handofffence.FenceException DUR118 on a lock timeout
   */
  public CommandResult cancel(String scope, UUID work) {
    return batch(scope, work).execute(runtime);
  }

  /** Cancels a job, or records the request, in the caller's transaction. */
  public CommandResult cancel(Connection transaction, String scope, UUID work) {
    CallersTransaction.require(transaction);
    return LockTimeouts.translate(
        () -> {
          try {
            return inSavepoint(transaction, batch(scope, work));
          } catch (SQLException e) {
            if (READ_ONLY.equals(e.getSQLState())) {
              throw CallersTransaction.required("the transaction is read-only");
            }
            throw SqlFailure.ofStatement("Canceling a job", e);
          }
        });
  }

  private CommandBatch batch(String scope, UUID work) {
    AuditInfo audit =
        AuditInfo.reason("canceled by the application")
            .actor("application")
            .commandId(UUID.randomUUID().toString());
    return new CommandBatch(
        store, CommandSpec.cancel(), audit, scope, Map.of(work, OptionalLong.empty()));
  }

  private static CommandResult inSavepoint(Connection transaction, CommandBatch batch)
      throws SQLException {
    Row caller =
        new RoundTrip()
            .add(CallersSavepointSql.ENTER, new Binds())
            .send(transaction, null)
            .of(CallersSavepointSql.SETTINGS)
            .single();
    CommandResult result;
    try {
      requireReadCommitted(caller.get(CallersSavepointSql.ISOLATION));
      result = batch.execute(transaction, CommandSql.BEGIN_CALLERS);
    } catch (SQLException | RuntimeException failure) {
      CallersSavepointSql.SAVEPOINT.undo(transaction, failure);
      throw failure;
    }
    leave(
        transaction,
        result.changed() > 0 ? CallersSavepointSql.KEEP : CallersSavepointSql.UNDO,
        caller);
    return result;
  }

  private static void requireReadCommitted(String isolation) {
    if (!isolation.equals("read committed")) {
      throw CallersTransaction.required("isolation level " + isolation);
    }
  }

  private static void leave(Connection transaction, Script script, Row caller) throws SQLException {
    Binds binds =
        new Binds().set(CallersSavepointSql.CALLERS_SCOPES, caller.get(CallersSavepointSql.SCOPES));
    new RoundTrip().add(script, binds).send(transaction, null);
  }
}
