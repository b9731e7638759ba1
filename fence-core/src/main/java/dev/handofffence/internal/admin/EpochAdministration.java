package dev.handofffence.internal.admin;

import dev.handofffence.FenceException;
import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import dev.handofffence.generated.tables.records.StoreRecord;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.BlockingBackends;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.store.StoreCheck;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Compare-and-swap of the active epoch. */
public final class EpochAdministration {

  /** No such schema, table or function. */
  private static final Set<String> NO_SCHEMA = Set.of("3F000", "42P01", "42883");

  private static final String UNIQUE_VIOLATION = "23505";
  private static final String LOCK_NOT_AVAILABLE = "55P03";

  private EpochAdministration() {}

  public static OperationResult<StoreIdentity> rotate(
      DataSource owner, UUID expected, EpochChange change) {
    if (expected.equals(change.epoch())) {
      throw new FenceException(
          Problem.INVALID_REQUEST, "the new epoch is the expected one; make a new one");
    }
    Binds binds =
        new Binds()
            .set(EpochSql.EXPECTED, expected)
            .set(EpochSql.NEXT, change.epoch())
            .set(EpochSql.ACTOR, change.actor())
            .set(EpochSql.REASON, change.reason())
            .set(StoreSql.LOCK_TIMEOUT, TimeUnit.MICROSECONDS.convert(change.patience()));
    return OwnerConnection.with(
        owner,
        "Changing the epoch",
        connection -> send(connection, new RoundTrip().add(EpochSql.ROTATE, binds), change));
  }

  private static OperationResult<StoreIdentity> send(
      Connection connection, RoundTrip trip, EpochChange change) throws SQLException {
    try {
      return judge(StoreSql.store(trip.send(connection, null).get(0)), change);
    } catch (SQLException e) {
      String state = String.valueOf(e.getSQLState());
      if (NO_SCHEMA.contains(state)) {
        return OperationResult.failure(Problem.SCHEMA_MISSING);
      }
      if (state.equals(UNIQUE_VIOLATION)) {
        throw new FenceException(
            Problem.INVALID_REQUEST, "the epoch was active before; make a new one", e);
      }
      if (state.equals(LOCK_NOT_AVAILABLE)) {
        throw new EpochLockedException(change.patience(), BlockingBackends.namedIn(e), e);
      }
      throw e;
    }
  }

  /** The active epoch decides, so that a repeated command is as good as the first. */
  private static OperationResult<StoreIdentity> judge(
      @Nullable StoreRecord store, EpochChange change) {
    if (store == null) {
      return OperationResult.failure(Problem.SCHEMA_INCONSISTENT);
    }
    StoreIdentity wanted = StoreIdentity.of(store.getStoreId(), change.epoch());
    return StoreCheck.problem(store, wanted)
        .map(OperationResult::<StoreIdentity>failure)
        .orElseGet(() -> OperationResult.success(wanted));
  }
}
