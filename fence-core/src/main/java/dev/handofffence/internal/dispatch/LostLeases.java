package dev.handofffence.internal.dispatch;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.StoreIdentity;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Recovers overdue jobs. A job is overdue if its lease has expired, or if its deadline or
 * idempotency window passed while the job was waiting to be claimed. Any worker can recover any
 * job, using the runtime role. Thread-safe.
 */
public final class LostLeases {

  private static final Script SETTLE =
      Script.of(PreambleSql.ENTER, SettleSql.LOCK_OVERDUE, SettleSql.OVERDUE);

  private final StoreIdentity store;

  public LostLeases(StoreIdentity store) {
    this.store = store;
  }

  /**
   * Moves the jobs that are still overdue to their next state, in one round trip. Skips locked
   * jobs.
   *
   * @return one state per lease, in order; null if the job is locked or no longer overdue
   */
  public List<@Nullable NextState> settle(Connection runtime, List<LostLease> leases)
      throws SQLException {
    Binds binds =
        PreambleSql.binds(store, leases.stream().mapToLong(LostLease::scopeKey).toArray());
    SettleSql.LOST.rows.bind(binds, leases);
    @Nullable NextState[] settled = new NextState[leases.size()];
    for (Row row :
        new RoundTrip().add(SETTLE, binds).executePrepared(runtime).of(SettleSql.OVERDUE)) {
      settled[SettleSql.LOST.rows.indexOf(row)] = NextState.of(row.get(TransitionSql.NEXT));
    }
    return Arrays.asList(settled);
  }
}
