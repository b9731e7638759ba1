package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.ALL_SCOPES;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.internal.operator.OperatorSql.NOW;
import static dev.handofffence.internal.operator.OperatorSql.ROW_LIMIT;
import static dev.handofffence.internal.operator.OperatorSql.SCOPE_ID;
import static dev.handofffence.internal.operator.OperatorSql.SCOPE_KEY;
import static dev.handofffence.internal.operator.OperatorSql.WORK_ID;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectOne;
import static org.jooq.impl.DSL.update;

import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.operator.ScopeState;
import dev.handofffence.operator.ScopeView;
import java.time.Instant;
import java.util.Optional;

/** Lists and disables scopes. */
final class ScopeAdminSql {

  /**
   * Reads one page of scopes in name order, starting after the name that is bound to {@code
   * SCOPE_ID}.
   */
  static final Statement LIST =
      Statement.ofRows(
          select(ALL_SCOPES.fields())
              .from(ALL_SCOPES)
              .where(ALL_SCOPES.SCOPE_ID.gt(SCOPE_ID))
              .orderBy(ALL_SCOPES.SCOPE_ID)
              .limit(ROW_LIMIT));

  /**
   * Acquires the scope's advisory lock exclusively, waiting up to {@link StoreSql#LOCK_TIMEOUT}.
   * Enqueues, handoffs and commands share that lock, so none of them is in progress once the lock
   * is acquired.
   *
   * <p>Also locks the scope row. PostgreSQL treats a row lock as a write. The commit therefore
   * waits for the synchronous standby even if the command is a repeat that changes nothing.
   */
  static final Script LOCK =
      Script.of(
          StoreSql.lockExclusively(SCOPE_KEY),
          Statement.of(selectOne().from(SCOPE).where(SCOPE.SCOPE_KEY.eq(SCOPE_KEY)).forKeyShare()));

  /** A query for {@link JobPages} that selects the unfinished jobs. */
  static final Statement UNFINISHED =
      Statement.ofRows(
          select(DISPATCH.WORK_ID)
              .from(DISPATCH)
              .where(DISPATCH.SCOPE_KEY.eq(SCOPE_KEY))
              .and(DISPATCH.WORK_ID.gt(WORK_ID))
              .orderBy(DISPATCH.WORK_ID)
              .limit(ROW_LIMIT));

  static final Script DISABLE =
      Script.of(
          Statement.of(
              update(SCOPE)
                  .set(SCOPE.DISABLED_AT, NOW)
                  .set(SCOPE.DISABLED_BY, CommandSql.ACTOR)
                  .set(SCOPE.DISABLE_REASON, CommandSql.REASON)
                  .where(SCOPE.SCOPE_KEY.eq(SCOPE_KEY))));

  private ScopeAdminSql() {}

  static ScopeView view(Row row) {
    Optional<Instant> disabledAt = Optional.ofNullable(row.get(ALL_SCOPES.DISABLED_AT));
    return new ScopeView(
        row.get(ALL_SCOPES.SCOPE_ID),
        disabledAt.isPresent() ? ScopeState.DISABLED : ScopeState.ACTIVE,
        disabledAt.orElse(row.get(ALL_SCOPES.CREATED_AT)),
        Optional.ofNullable(row.get(ALL_SCOPES.DISABLED_BY)),
        Optional.ofNullable(row.get(ALL_SCOPES.DISABLE_REASON)));
  }
}
