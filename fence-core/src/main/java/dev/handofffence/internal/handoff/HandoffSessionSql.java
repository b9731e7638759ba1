package dev.handofffence.internal.handoff;

import static dev.handofffence.internal.sql.SessionSettings.ownSetting;
import static dev.handofffence.internal.sql.SessionSettings.setting;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.when;

import dev.handofffence.internal.sql.NamedSavepoint;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.TransactionIdSql;
import dev.handofffence.internal.store.StoreSql;
import java.util.List;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.impl.SQLDataType;

/** Settings of the caller's session that a handoff reads. */
final class HandoffSessionSql {

  static final NamedSavepoint OPERATION_SAVEPOINT = NamedSavepoint.of("durable_op");
  static final NamedSavepoint CALLBACK_SAVEPOINT = NamedSavepoint.of("durable_cb");
  static final NamedSavepoint CHECK_SAVEPOINT = NamedSavepoint.of("durable_check");

  /**
   * Tracks the progress of a call: empty until the store is verified, then the epoch number, then a
   * random value during the callback. Rolling back to either savepoint therefore changes it.
   */
  static final String MARKER_SETTING = "durable.handoff";

  static final Field<String> SCOPES = ownSetting(StoreSql.SCOPES).as("scopes");
  static final Field<String> MARKER = ownSetting(MARKER_SETTING).as("marker");
  static final Field<String> USER = field("current_user", SQLDataType.VARCHAR);
  static final Field<String> SEARCH_PATH = setting("search_path");
  static final Field<String> READ_ONLY = setting("transaction_read_only");
  static final Field<Long> TRANSACTION_ID = TransactionIdSql.assigned();

  private static final Field<String> USER_COLUMN = USER.as("role_name");
  private static final Field<String> SEARCH_PATH_COLUMN = SEARCH_PATH.as("path");
  private static final Field<String> READ_ONLY_COLUMN = READ_ONLY.as("read_only");

  private static final Field<Long> TRANSACTION_ID_COLUMN = TRANSACTION_ID.as("transaction_id");

  /** The columns of a {@link HandoffSession}. */
  static final List<Field<?>> COLUMNS =
      List.of(
          SCOPES, MARKER, USER_COLUMN, SEARCH_PATH_COLUMN, READ_ONLY_COLUMN, TRANSACTION_ID_COLUMN);

  private HandoffSessionSql() {}

  /**
   * Fails with SQLSTATE 22012 unless the condition is true, skipping the rest of the round trip.
   */
  static Field<Integer> require(Condition condition) {
    return inline(1).div(when(condition, inline(1)).otherwise(inline(0)));
  }

  /** Reads a row that includes {@link #COLUMNS}. */
  static HandoffSession session(Row row) {
    return new HandoffSession(
        row.get(SCOPES),
        row.get(MARKER),
        row.get(USER_COLUMN),
        row.get(SEARCH_PATH_COLUMN),
        row.get(READ_ONLY_COLUMN),
        row.get(TRANSACTION_ID_COLUMN));
  }
}
