package dev.handofffence.internal.operations.query;

import static dev.handofffence.generated.Tables.ALL_SCOPES;
import static dev.handofffence.internal.store.ScopedSql.ROW_LIMIT;
import static dev.handofffence.internal.store.ScopedSql.SCOPE_ID;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.operations.view.Views;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.ScopedSql;
import dev.handofffence.operator.ScopeState;
import dev.handofffence.operator.ScopeView;
import java.time.Instant;
import java.util.Optional;
import org.jooq.Table;

/** Lists scopes. */
final class ScopeListSql {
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

  /** Reads the moved scopes among the given ones. */
  static final Statement MOVED = moved();

  private ScopeListSql() {}

  private static Statement moved() {
    Table<?> scope =
        select(ALL_SCOPES.SCOPE_KEY)
            .from(ALL_SCOPES)
            .where(ALL_SCOPES.SCOPE_KEY.eq(ScopedSql.BATCH_SCOPE_KEY))
            .and(ALL_SCOPES.MOVED_AT.isNotNull())
            .limit(inline(1)) // forces one lookup per scope
            .asTable("moved");
    return Statement.ofRows(select(scope.fields()).from(ScopedSql.BATCH_SCOPES, lateral(scope)));
  }

  static ScopeView view(Row row) {
    if (row.get(ALL_SCOPES.MOVED_AT) != null) {
      return new Views.ScopeView(
          row.get(ALL_SCOPES.SCOPE_ID),
          ScopeState.MOVED,
          row.get(ALL_SCOPES.MOVED_AT),
          Optional.of(row.get(ALL_SCOPES.MOVED_BY)),
          Optional.of(row.get(ALL_SCOPES.MOVE_REASON)));
    }
    Optional<Instant> disabledAt = Optional.ofNullable(row.get(ALL_SCOPES.DISABLED_AT));
    return new Views.ScopeView(
        row.get(ALL_SCOPES.SCOPE_ID),
        disabledAt.isPresent() ? ScopeState.DISABLED : ScopeState.ACTIVE,
        disabledAt.orElse(row.get(ALL_SCOPES.CREATED_AT)),
        Optional.ofNullable(row.get(ALL_SCOPES.DISABLED_BY)),
        Optional.ofNullable(row.get(ALL_SCOPES.DISABLE_REASON)));
  }
}
