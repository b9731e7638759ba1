package dev.handofffence.internal.handoff;

import static dev.handofffence.internal.sql.SessionSettings.customSetting;
import static dev.handofffence.internal.sql.SessionSettings.setting;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.Routines;
import dev.handofffence.internal.sql.NamedSavepoint;
import dev.handofffence.internal.sql.TransactionIdSql;
import dev.handofffence.internal.store.Claim;
import dev.handofffence.internal.store.StoreSql;
import java.util.List;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;

/**
 * The savepoints and session settings of a fence call. The fence shares its connection with the
 * application's handoff callback. The fence reads the settings before the callback, so that it can
 * detect changes and restore the original values afterward. This class also has the SQL assertions
 * with which the fence's statements stop a handoff.
 */
final class HandoffSessionSql {

  /** The savepoint at the start of a call. Rolling back to it releases the fence's locks. */
  static final NamedSavepoint OPERATION_SAVEPOINT = NamedSavepoint.of("durable_op");

  /**
   * The savepoint before the callback. Rolling back to it undoes the callback's writes and the
   * handoff record, but keeps the fence's locks.
   */
  static final NamedSavepoint CALLBACK_SAVEPOINT = NamedSavepoint.of("durable_cb");

  /**
   * The savepoint before the checks that follow the callback. If they fail, rolling back to this
   * savepoint lets the fence query the reason.
   */
  static final NamedSavepoint CHECK_SAVEPOINT = NamedSavepoint.of("durable_check");

  /**
   * A transaction-local setting that marks the progress of a call. It is empty at first, holds the
   * epoch number once the store is verified, and holds the handoff's random ID during the callback.
   * PostgreSQL reverts settings on rollback, so the ID disappears if the callback rolls back to one
   * of the fence's savepoints.
   */
  static final String MARKER_SETTING = "durable.handoff";

  /** The parameter that is bound to the result of {@link #scopesOf}. */
  static final Param<String> JOB_SCOPES = param("scopes", SQLDataType.VARCHAR);

  /** The parameter that is bound to the result of {@link #plainScopesOf}. */
  static final Param<String> PLAIN_JOB_SCOPES = param("plain_scopes", SQLDataType.VARCHAR);

  /**
   * Whether the callback has left {@code durable.scopes} alone. The fence writes the value
   * {@linkplain #scopesOf with spaces} and applications write it without, so this is false even if
   * the callback has assigned the same scope.
   */
  static final Condition SCOPES_ARE_UNTOUCHED = customSetting(StoreSql.SCOPES).eq(JOB_SCOPES);

  /** The parameter that is bound to the result of {@link #callbackMarker}. */
  static final Param<String> CALLBACK_MARKER = param("mark", SQLDataType.VARCHAR);

  static final Field<String> SCOPES = customSetting(StoreSql.SCOPES).as("scopes");
  static final Field<String> MARKER = customSetting(MARKER_SETTING).as("marker");
  static final Field<String> CURRENT_USER = field("current_user", SQLDataType.VARCHAR);
  static final Field<String> CURRENT_SEARCH_PATH = setting("search_path");
  static final Field<String> CURRENT_READ_ONLY = setting("transaction_read_only");
  static final Field<String> CURRENT_TRANSACTION_ID = TransactionIdSql.assigned();

  static final Field<String> USER = CURRENT_USER.as("role_name");
  static final Field<String> SEARCH_PATH = CURRENT_SEARCH_PATH.as("path");

  static final Field<String> TRANSACTION_ID = CURRENT_TRANSACTION_ID.as("transaction_id");

  /** The select list that reads the state of the session. */
  static final List<Field<?>> COLUMNS = List.of(SCOPES, MARKER, USER, SEARCH_PATH, TRANSACTION_ID);

  private HandoffSessionSql() {}

  /**
   * Returns an assertion in SQL: an expression that raises {@link FenceErrors#CHECK_FAILED} unless
   * the condition is true. The error names the reason, and makes PostgreSQL skip the remaining
   * statements that were sent in the same round trip.
   */
  static Field<Boolean> require(Condition condition, String reason) {
    return when(condition, inline(true)).otherwise(Routines.stopHandoff(inline(reason)));
  }

  /** Like {@link #require}, for a check that yields the reason for its failure, or null. */
  static Condition requireNull(Field<String> reason) {
    return Routines.stopHandoff(reason).isNull();
  }

  /**
   * Returns a condition that is always true, and changes the settings in order when it is
   * evaluated. That is faster than selecting each change as a column.
   */
  static Condition afterSetting(List<Field<String>> settings) {
    return DSL.and(settings.stream().map(Field::isNotNull).toList());
  }

  /**
   * Returns the value of {@code durable.scopes} that makes only the claim's scope visible to
   * row-level security. The spaces make no difference when the value is read as an array.
   *
   * <p>Suppose that the callback sets the same scope itself, but for the whole session. That value
   * would stay on the pooled connection, so the fence must clear it. The callback's value has no
   * spaces, which shows the fence that the setting was assigned.
   */
  static String scopesOf(Claim claim) {
    return "{ " + claim.scopeKey() + " }";
  }

  /**
   * Returns {@link #scopesOf} without the spaces, as PostgreSQL and applications write it. The
   * callback must not change the visible scopes, but it may set the job's own scope again. The
   * check after the callback therefore accepts this spelling too.
   */
  static String plainScopesOf(Claim claim) {
    return "{" + claim.scopeKey() + "}";
  }

  /** Returns the value of {@link #MARKER_SETTING} while the callback runs. */
  static String callbackMarker(long handoffId) {
    return Long.toHexString(handoffId);
  }
}
