package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.STORE;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.StoreSql;
import java.util.UUID;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/** Parts of the trips of operators: each trip is about one scope, most are about one Work. */
final class CommandPreambleSql {

  /** Key of the scope, and of its lock. */
  static final Param<Long> SCOPE_KEY = param("scope_key", SQLDataType.BIGINT);

  static final Param<UUID> WORK_ID = param("work_id", SQLDataType.UUID);

  /** Stands for no Work, and is smaller than the id of any: binds cannot be null. */
  static final UUID NO_WORK = new UUID(0, 0);

  static final Field<Integer> ACTIVE_EPOCH = field(select(STORE.EPOCH_NO).from(STORE));

  /** Shows the scope's rows to the transaction. */
  static final Field<String> SHOW_SCOPE =
      SessionSettings.setLocally(
          StoreSql.SCOPES,
          inline("{").concat(SCOPE_KEY.cast(SQLDataType.VARCHAR)).concat(inline("}")));

  static final Statement SHOW = Statement.of(select(SHOW_SCOPE).select(StoreSql.plansByKeys()));

  private CommandPreambleSql() {}

  static Binds scope(String scope) {
    return new Binds().set("scope_key", ScopeKey.of(scope));
  }
}
