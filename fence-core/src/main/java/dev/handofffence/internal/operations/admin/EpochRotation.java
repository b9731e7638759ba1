package dev.handofffence.internal.operations.admin;

import static dev.handofffence.generated.Tables.WORKER;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.generated.tables.records.StoreRecord;
import dev.handofffence.internal.command.CommandSql;
import dev.handofffence.internal.jdbc.LockTimeouts;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.BlockingBackends;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.store.StoreCheck;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.operator.AuditInfo;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;

/**
 * Rotates the epoch of a store. The update is a compare-and-swap, so it fails if another rotation
 * commits first.
 */
final class EpochRotation {

  private EpochRotation() {}

  static UUID rotate(DataSource owner, AuditInfo audit, Duration lockTimeout, boolean isForced) {
    Arguments.between("lockTimeout", lockTimeout, Duration.ZERO, Duration.ofDays(1));
    // Only the row in durable.store has to be readable. An operator must be able to lock out old
    // processes even if another table or a trigger has been altered.
    SchemaInspection schema = SchemaInspection.of(owner);
    StoreRecord store = schema.store().orElseGet(schema::requireUsable);
    UUID next = UUID.randomUUID();
    Binds binds =
        new Binds()
            .set(EpochSql.EXPECTED, store.getActiveEpoch())
            .set(EpochSql.NEXT, next)
            .set(CommandSql.ACTOR, audit.actor().orElseThrow())
            .set(CommandSql.REASON, audit.reason())
            .set(StoreSql.LOCK_TIMEOUT, TimeUnit.MICROSECONDS.convert(lockTimeout));
    Rows storeRows =
        OwnerConnection.with(
            owner,
            "Rotating the epoch",
            connection -> {
              if (!isForced) {
                requireNoWorkers(connection, binds);
              }
              return execute(connection, binds);
            });
    // If another rotation came first or the schema version does not fit, the update has changed
    // nothing, without an error. Checking the row against the new epoch reports that.
    StoreCheck.requireForCaller(
        StoreSql.store(storeRows), new StoreIdentity(store.getStoreId(), next));

    return next;
  }

  /**
   * Refuses a rotation while workers are connected. That suggests a mistake. For example, the
   * operator wants to prepare a copy for staging, but the shell still points to production.
   */
  private static void requireNoWorkers(Connection connection, Binds binds) throws SQLException {
    List<String> workers =
        RoundTrip.query(connection, EpochSql.CONNECTED_WORKERS, binds)
            .map(row -> row.get(WORKER.DISPLAY_NAME));
    if (!workers.isEmpty()) {
      throw Arguments.invalid(
          ("Workers are connected to the database %s, such as %s."
                  + " A rotation would stop them and every enqueue. If this is the right database, stop them first,"
                  + " or use forceEpochRotation()")
              .formatted(connection.getCatalog(), workers.get(0)));
    }
  }

  private static Rows execute(Connection connection, Binds binds) throws SQLException {
    try {
      return RoundTrip.execute(connection, EpochSql.ROTATE, binds).of(StoreSql.READ);
    } catch (SQLException e) {
      if (LockTimeouts.LOCK_NOT_AVAILABLE.equals(e.getSQLState())) {
        throw new FenceException(
            Problem.STORE_BUSY,
            "Epoch rotation timed out waiting for the backends with pids "
                + BlockingBackends.namedIn(e)
                + "; nothing was changed. Retry when their transactions have finished.",
            e);
      }
      throw e;
    }
  }
}
