package dev.handofffence.internal.operator;

import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.sql.NamedSavepoint;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreSql;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/**
 * A savepoint in the caller's transaction, so that a refused cancellation leaves no writes or
 * locks.
 */
final class CallersSavepointSql {

  static final NamedSavepoint SAVEPOINT = NamedSavepoint.of("durable_cancel");

  static final Param<String> CALLERS_SCOPES = param("callers_scopes", SQLDataType.VARCHAR);

  static final Field<String> ISOLATION =
      SessionSettings.setting("transaction_isolation").as("isolation");

  /** The caller's row-level security setting. */
  static final Field<String> SCOPES = SessionSettings.ownSetting(StoreSql.SCOPES).as("scopes");

  static final Statement SETTINGS = Statement.ofRows(select(ISOLATION, SCOPES));

  static final Script ENTER = Script.of(SAVEPOINT.set(), SETTINGS);

  /** Keeps the writes and locks, and restores the caller's row-level security setting. */
  static final Script KEEP =
      Script.of(
          Statement.of(select(SessionSettings.setLocally(StoreSql.SCOPES, CALLERS_SCOPES))),
          SAVEPOINT.release());

  static final Script UNDO = Script.of(SAVEPOINT.rollback(), SAVEPOINT.release());

  private CallersSavepointSql() {}
}
