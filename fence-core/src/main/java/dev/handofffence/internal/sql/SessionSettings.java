package dev.handofffence.internal.sql;

import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.name;

import java.time.Instant;
import org.jooq.Condition;
import org.jooq.DataType;
import org.jooq.Field;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;

/**
 * Calls PostgreSQL's built-in functions, mainly to read and change settings. Names are qualified
 * with {@code pg_catalog}, so that they do not depend on the application's {@code search_path}.
 */
public final class SessionSettings {

  private SessionSettings() {}

  public static Field<String> setting(String setting) {
    return function("current_setting", SQLDataType.VARCHAR, inline(setting));
  }

  /** Reads a custom setting. Returns an empty string if it is not set. */
  public static Field<String> customSetting(String setting) {
    return coalesce(
        function("current_setting", SQLDataType.VARCHAR, inline(setting), inline(true)),
        inline(""));
  }

  /** Equivalent to {@code SET LOCAL}. */
  public static Field<String> setLocally(String setting, Field<String> value) {
    return set(setting, value, inline(true));
  }

  /** Copies the value of one custom setting to another, until the transaction ends. */
  public static Field<String> copy(String from, String to) {
    return setLocally(to, customSetting(from));
  }

  /** Equivalent to {@code SET LOCAL} if {@code locally} is true, and to {@code SET} otherwise. */
  public static Field<String> set(String setting, Field<String> value, Field<Boolean> locally) {
    return function("set_config", SQLDataType.VARCHAR, inline(setting), value, locally);
  }

  /** Returns the server's current time. Unlike {@code now()}, it advances during a transaction. */
  public static Field<Instant> clock() {
    return function("clock_timestamp", SQLDataType.INSTANT);
  }

  /** Acquires a shared advisory lock until the transaction ends. */
  public static Field<Object> lockShared(Field<Long> key) {
    return function("pg_advisory_xact_lock_shared", SQLDataType.OTHER, key);
  }

  /** Like {@link #lockShared}, but is false instead of waiting. */
  public static Condition tryLockShared(Field<Long> key) {
    return DSL.condition(function("pg_try_advisory_xact_lock_shared", SQLDataType.BOOLEAN, key));
  }

  public static <T> Field<T> function(String function, DataType<T> type, Field<?>... arguments) {
    return DSL.function(name("pg_catalog", function), type, arguments);
  }
}
