package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.ALL_SCOPES;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.generated.tables.records.AllScopesRecord;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.operator.ScopeState;
import dev.handofffence.operator.ScopeView;
import java.time.Instant;
import java.util.Optional;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/** Lists all scopes with keyset pagination. */
final class ScopeListSql {

  static final Param<String> AFTER = param("after", SQLDataType.VARCHAR);

  static final Param<Integer> LIMIT = param("limit", SQLDataType.INTEGER);

  static final Statement PAGE =
      Statement.ofRows(
          select(ALL_SCOPES.fields())
              .from(ALL_SCOPES)
              .where(ALL_SCOPES.SCOPE_ID.gt(AFTER))
              .orderBy(ALL_SCOPES.SCOPE_ID)
              .limit(LIMIT));

  static final Script LIST = Script.of(PAGE);

  private ScopeListSql() {}

  static ScopeView view(Row row) {
    AllScopesRecord scope = row.into(new AllScopesRecord());
    Optional<Instant> disabledAt = Optional.ofNullable(scope.getDisabledAt());
    return new ScopeView(
        scope.getScopeId(),
        disabledAt.isPresent() ? ScopeState.DISABLED : ScopeState.ACTIVE,
        disabledAt.orElse(scope.getCreatedAt()),
        Optional.ofNullable(scope.getDisabledBy()),
        Optional.ofNullable(scope.getDisableReason()));
  }
}
