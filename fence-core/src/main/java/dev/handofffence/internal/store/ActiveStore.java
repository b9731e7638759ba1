package dev.handofffence.internal.store;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.generated.tables.records.StoreRecord;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.sql.RoundTrip;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import java.util.UUID;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Finds out which store a database is, and which epoch may use it now. */
public final class ActiveStore {

  /** Undefined table and undefined schema. */
  private static final Set<String> NO_SCHEMA = Set.of("42P01", "3F000");

  private ActiveStore() {}

  /**
   * Reads store and epoch.
   *
   * @param storeId which store it must be; null for any
   * @param epoch which epoch to use instead of the active one; null for that
   * @throws FenceException DUR103 when there is no connection; DUR108, DUR115 and DUR4xx when the
   *     store cannot be used
   */
  public static StoreIdentity find(
      DataSource database, @Nullable UUID storeId, @Nullable UUID epoch) {
    StoreRecord row =
        AutocommitConnection.withAnyIsolation(database, "Looking for the store", ActiveStore::read);
    if (row == null) {
      throw new FenceException(Problem.SCHEMA_INCONSISTENT, "the store's own row is absent");
    }
    UUID active = epoch == null ? row.getActiveEpoch() : epoch;
    StoreIdentity wanted = StoreIdentity.of(storeId == null ? row.getStoreId() : storeId, active);
    StoreCheck.problem(row, wanted)
        .ifPresent(
            problem -> {
              throw new FenceException(problem);
            });
    return wanted;
  }

  private static StoreRecord read(Connection connection) throws SQLException {
    try {
      StoreRecord row = StoreSql.store(RoundTrip.query(connection, StoreSql.READ));
      if (row == null) {
        throw new FenceException(Problem.SCHEMA_INCONSISTENT, "the store's own row is absent");
      }
      return row;
    } catch (SQLException e) {
      if (NO_SCHEMA.contains(String.valueOf(e.getSQLState()))) {
        throw new FenceException(Problem.SCHEMA_MISSING, null, e);
      }
      throw e;
    }
  }
}
