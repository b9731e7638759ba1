package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.STORE;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.PlannerSql;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.StoreSql;
import java.util.UUID;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/** Parameters and session settings shared by operator statements for a single scope. */
final class CommandPreambleSql {

  /** The scope key, which is also the key of the scope's advisory lock. */
  static final Param<Long> SCOPE_KEY = param("scope_key", SQLDataType.BIGINT);

  /** Compared with the stored name, because scope keys can collide. */
  static final Param<String> SCOPE_ID = param("scope_id", SQLDataType.VARCHAR);

  static final Param<UUID> WORK_ID = param("work_id", SQLDataType.UUID);

  /** Represents "no job", because bind values cannot be null. Sorts before every job ID. */
  static final UUID NO_WORK = new UUID(0, 0);

  static final Field<Integer> ACTIVE_EPOCH = field(select(STORE.EPOCH_NO).from(STORE));

  /** Makes the scope visible to row-level security. */
  static final Field<String> SET_SCOPE = StoreSql.setScope(SCOPE_KEY);

  static final Statement PREAMBLE = Statement.of(select(SET_SCOPE).select(PlannerSql.USE_INDEXES));

  private CommandPreambleSql() {}

  static Binds scope(String scope) {
    return new Binds().set(SCOPE_KEY, ScopeKey.of(scope)).set(SCOPE_ID, scope);
  }
}
