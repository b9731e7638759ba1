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

/** Cancels Work for the application, which names no person, with the runtime's login. */
public final class Cancellation {

  private static final String READ_ONLY = "25006";

  private final StoreIdentity store;
  private final DataSource runtime;

  /**
   * Opens nothing.
   *
   * @param runtime connections of the runtime role, for cancellation in a transaction of its own
   */
  public Cancellation(StoreIdentity store, DataSource runtime) {
    this.store = store;
    this.runtime = runtime;
  }

  /**
   * Cancels, or records the request. Work that has ended is left as it is, and counted as refused.
   *
   * @throws dev.handofffence.FenceException DUR118 when the Work stays locked
   */
  public CommandResult cancel(String scope, UUID work) {
    return decisions(scope, work).carryOut(runtime);
  }

  /** Does the same in the caller's transaction. */
  public CommandResult cancel(Connection transaction, String scope, UUID work) {
    CallersTransaction.require(transaction);
    return Refusable.run(
        () -> {
          try {
            return inSavepoint(transaction, decisions(scope, work));
          } catch (SQLException e) {
            if (READ_ONLY.equals(e.getSQLState())) {
              throw CallersTransaction.required("the transaction is read-only");
            }
            throw SqlFailure.ofStatement("Cancelling Work", e);
          }
        });
  }

  private CommandBatch decisions(String scope, UUID work) {
    AuditInfo decision =
        AuditInfo.reason("cancelled by the application")
            .actor("application")
            .commandId(UUID.randomUUID().toString());
    return new CommandBatch(
        store, Proposal.cancel(), decision, scope, Map.of(work, OptionalLong.empty()));
  }

  private static CommandResult inSavepoint(Connection transaction, CommandBatch decisions)
      throws SQLException {
    Row caller =
        new RoundTrip()
            .add(CallersSavepointSql.ENTER, new Binds())
            .send(transaction, null)
            .get(0)
            .get(0);
    CommandResult result;
    try {
      requireReadCommitted(caller.get(CallersSavepointSql.ISOLATION));
      result = decisions.carryOut(transaction, CommandSql.BEGIN_CALLERS);
    } catch (SQLException | RuntimeException failure) {
      undo(transaction, failure);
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
    Binds binds = new Binds().set("callers_scopes", caller.get(CallersSavepointSql.SCOPES));
    new RoundTrip().add(script, binds).send(transaction, null);
  }

  private static void undo(Connection transaction, Exception failure) {
    try {
      new RoundTrip().add(CallersSavepointSql.UNDO, new Binds()).send(transaction, null);
    } catch (SQLException e) {
      failure.addSuppressed(e);
    }
  }
}
