package dev.handofffence.internal.handoff;

import static dev.handofffence.internal.sql.SessionSettings.setLocally;
import static dev.handofffence.internal.sql.SessionSettings.setting;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.nullif;
import static org.jooq.impl.DSL.param;

import dev.handofffence.internal.sql.Binds;
import java.time.Duration;
import java.util.List;
import org.jooq.Field;
import org.jooq.impl.SQLDataType;
import org.jspecify.annotations.Nullable;

/** Reads and sets the PostgreSQL timeouts that bound a handoff (protocol section 6). */
final class HandoffTimeoutsSql {

  private static final String LOCK = "lock_timeout";
  private static final String STATEMENT = "statement_timeout";
  private static final String IDLE = "idle_in_transaction_session_timeout";
  private static final String NONE = "0";

  static final Field<Boolean> ANY_UNBOUNDED =
      field(inline(NONE).in(setting(LOCK), setting(STATEMENT), setting(IDLE))).as("unbounded");

  /** Takes effect with the next statement and lasts until the transaction ends. */
  static final List<Field<String>> SET =
      List.of(
          set(LOCK, HandoffTimeouts.DEFAULT_LOCK),
          set(STATEMENT, HandoffTimeouts.DEFAULT_STATEMENT),
          set(IDLE, HandoffTimeouts.DEFAULT_IDLE));

  private HandoffTimeoutsSql() {}

  static Binds bind(Binds binds, HandoffTimeouts timeouts) {
    return binds
        .set(LOCK, millis(timeouts.lock()))
        .set(STATEMENT, millis(timeouts.statement()))
        .set(IDLE, millis(timeouts.idle()));
  }

  private static Field<String> set(String name, Duration fallback) {
    Field<String> configured = param(name, SQLDataType.VARCHAR);
    return setLocally(
        name,
        coalesce(
            nullif(configured, inline(NONE)),
            nullif(setting(name), inline(NONE)),
            inline(millis(fallback))));
  }

  private static String millis(@Nullable Duration timeout) {
    return timeout == null ? NONE : Long.toString(timeout.toMillis());
  }
}
