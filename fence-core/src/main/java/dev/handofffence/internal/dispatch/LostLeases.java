package dev.handofffence.internal.dispatch;

import static dev.handofffence.internal.sql.ColumnArrays.ints;
import static dev.handofffence.internal.sql.ColumnArrays.longs;
import static dev.handofffence.internal.sql.ColumnArrays.uuids;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.StoreIdentity;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Settles leases that have ended without a report, and ends Work whose last moment has passed. Any
 * worker does it for all, with the runtime's login. Thread-safe.
 */
public final class LostLeases {

  private static final Script SETTLE = Script.of(PreambleSql.ENTER, SettleSql.OVERDUE);

  private final StoreIdentity store;

  public LostLeases(StoreIdentity store) {
    this.store = store;
  }

  /**
   * Settles what is still overdue, judged on the locked rows, in one trip that waits for nothing.
   *
   * @return parallel to the leases; null where there was nothing to do any more, or a row was
   *     locked
   */
  public List<@Nullable NextState> settle(Connection runtime, List<LostLease> leases)
      throws SQLException {
    long[] scopeKeys = longs(leases, LostLease::scopeKey);
    Binds binds =
        PreambleSql.binds(store, scopeKeys)
            .set("scope_keys", scopeKeys)
            .set("work_ids", uuids(leases, lease -> lease.workId()))
            .set("generations", ints(leases, LostLease::leaseGeneration));
    @Nullable NextState[] settled = new NextState[leases.size()];
    new RoundTrip()
        .add(SETTLE, binds)
        .queryPrepared(
            runtime,
            (wanted, rows) -> {
              while (rows.next()) {
                settled[rows.getInt(1) - 1] = NextState.of(rows.getString(2));
              }
            });
    return Arrays.asList(settled);
  }
}
