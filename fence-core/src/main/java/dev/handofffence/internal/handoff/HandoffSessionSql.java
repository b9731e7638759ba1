package dev.handofffence.internal.handoff;

import static dev.handofffence.internal.sql.SessionSettings.ownSetting;
import static dev.handofffence.internal.sql.SessionSettings.setting;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.when;

import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.TransactionIdSql;
import dev.handofffence.internal.store.StoreSql;
import java.util.List;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.impl.SQLDataType;

/** Settings of the caller's session that a handoff reads. */
final class HandoffSessionSql {

  /**
   * The fence's own setting. It is empty until the store is found to be the runtime's, then has the
   * number of the epoch, and a random value while the callback runs: a rollback to any savepoint of
   * the fence changes it.
   */
  static final String MARKER_SETTING = "durable.handoff";

  static final Field<String> SCOPES = ownSetting(StoreSql.SCOPES).as("scopes");
  static final Field<String> MARKER = ownSetting(MARKER_SETTING).as("marker");
  static final Field<String> USER = field("current_user", SQLDataType.VARCHAR);
  static final Field<String> SEARCH_PATH = setting("search_path");
  static final Field<String> READ_ONLY = setting("transaction_read_only");
  static final Field<Long> TRANSACTION_ID = TransactionIdSql.assigned();

  /** The columns of a {@link HandoffSession}. */
  static final List<Field<?>> COLUMNS =
      List.of(
          SCOPES,
          MARKER,
          USER.as("role_name"),
          SEARCH_PATH.as("path"),
          READ_ONLY.as("read_only"),
          setting("synchronous_commit").as("synchronous"),
          TRANSACTION_ID.as("transaction_id"),
          HandoffTimeoutsSql.ANY_UNBOUNDED);

  private HandoffSessionSql() {}

  /** Fails with 22012 unless the condition is true: no statement behind it in the trip runs. */
  static Field<Integer> require(Condition condition) {
    return inline(1).div(when(condition, inline(1)).otherwise(inline(0)));
  }

  /** Reads a row that begins with {@link #COLUMNS}. */
  static HandoffSession session(Row row) {
    return new HandoffSession(
        text(row, 0),
        text(row, 1),
        text(row, 2),
        text(row, 3),
        text(row, 4),
        text(row, 5),
        row.get(6, Long.class),
        row.get(HandoffTimeoutsSql.ANY_UNBOUNDED));
  }

  private static String text(Row row, int column) {
    return row.get(column, String.class);
  }
}
