package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.EVERY_SCOPE;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.generated.tables.records.EveryScopeRecord;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.operator.ScopeState;
import dev.handofffence.operator.ScopeView;
import java.time.Instant;
import java.util.Optional;
import org.jooq.impl.SQLDataType;

/** Lists scopes, of which every other statement sees one. */
final class ScopeListSql {

  static final Script LIST =
      Script.of(
          Statement.ofRows(
              select(EVERY_SCOPE.fields())
                  .from(EVERY_SCOPE)
                  .where(EVERY_SCOPE.SCOPE_ID.gt(param("after", SQLDataType.VARCHAR)))
                  .orderBy(EVERY_SCOPE.SCOPE_ID)
                  .limit(param("limit", SQLDataType.INTEGER))));

  private ScopeListSql() {}

  static ScopeView view(Row row) {
    EveryScopeRecord scope = row.into(new EveryScopeRecord());
    Optional<Instant> disabled = Optional.ofNullable(scope.getDisabledAt());
    return new ScopeView(
        scope.getScopeId(),
        disabled.isPresent() ? ScopeState.DISABLED : ScopeState.ACTIVE,
        disabled.orElse(scope.getCreatedAt()),
        Optional.ofNullable(scope.getDisabledBy()),
        Optional.ofNullable(scope.getDisableReason()));
  }
}
