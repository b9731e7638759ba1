package dev.handofffence.internal.dispatch;

import static dev.handofffence.internal.sql.Conditions.isTrue;
import static org.jooq.impl.DSL.inline;

import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.tables.Dispatch;
import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.store.StoreSql;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.impl.SQLDataType;

/** A batch of leases passed to a statement: their keys, followed by any additional columns. */
final class LeaseBatchSql<S> {

  final Field<Long> scopeKey;
  final Field<UUID> workId;
  final Field<Integer> generation;
  final ArrayTable<S> rows;

  LeaseBatchSql(String alias, Function<S, LeaseKey> key, List<ArrayColumn<S, ?>> additional) {
    ArrayColumn<S, Long> scopes =
        ArrayColumn.of(alias, "scope_key", SQLDataType.BIGINT, key.andThen(LeaseKey::scopeKey));
    ArrayColumn<S, UUID> ids =
        ArrayColumn.of(alias, "work_id", SQLDataType.UUID, key.andThen(LeaseKey::workId));
    ArrayColumn<S, Integer> generations =
        ArrayColumn.of(
            alias, "generation", SQLDataType.INTEGER, key.andThen(LeaseKey::leaseGeneration));
    List<ArrayColumn<S, ?>> columns = new ArrayList<>(List.of(scopes, ids, generations));
    columns.addAll(additional);
    scopeKey = scopes.field();
    workId = ids.field();
    generation = generations.field();
    rows = new ArrayTable<>(columns);
  }

  /**
   * Matches the dispatch row of a lease in the active epoch.
   *
   * @param filter hidden from the planner, which might otherwise scan the index of all leases
   */
  Condition matches(Dispatch row, Condition filter) {
    return row.SCOPE_KEY
        .eq(scopeKey)
        .and(row.WORK_ID.eq(workId))
        .and(row.LEASE_GENERATION.eq(generation))
        .and(row.EPOCH_NO.eq(StoreSql.epochNo()))
        .and(isTrue(filter));
  }

  static Condition isOwned(Dispatch row) {
    return row.STATE.eq(inline(DispatchState.leased)).and(row.LEASE_OWNER.eq(ClaimSql.OWNER));
  }
}
