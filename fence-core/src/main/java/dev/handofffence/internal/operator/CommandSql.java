package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.OPERATOR_COMMAND;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.WORK_EVENT;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.cte;
import static org.jooq.impl.DSL.any;
import static org.jooq.impl.DSL.count;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.nullif;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.sql.GivenRows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.internal.store.WakeSql;
import java.time.Instant;
import java.util.UUID;
import org.jooq.CommonTableExpression;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/** The statements with which every command begins and ends. */
final class CommandSql {

  static final Param<String> KIND = param("kind", SQLDataType.VARCHAR);
  static final Param<String> ACTOR = param("actor", SQLDataType.VARCHAR);
  static final Param<String> REASON = param("reason", SQLDataType.VARCHAR);

  private static final Param<String> COMMAND_ID = param("command_id", SQLDataType.VARCHAR);

  private static final Param<byte[]> FINGERPRINT = param("fingerprint", SQLDataType.BLOB);

  private static final Param<String[]> COMMAND_IDS =
      GivenRows.array("command_ids", SQLDataType.VARCHAR);
  private static final Param<UUID[]> WORK_IDS = GivenRows.array("work_ids", SQLDataType.UUID);
  private static final GivenRows EACH = GivenRows.of("each_work", COMMAND_IDS, WORK_IDS);

  /** An open handoff holds its Work for about as long as its application allows. */
  private static final String PATIENCE = "10s";

  /** Begins a transaction of the library's own. */
  static final Script BEGIN =
      Script.of(
          Statement.of(
              select(
                      SessionSettings.setLocally("lock_timeout", inline(PATIENCE)),
                      StoreSql.flushesCommit(true),
                      StoreSql.EPOCH_LOCK,
                      CommandPreambleSql.SHOW_SCOPE)
                  .select(StoreSql.plansByKeys())));

  /** The same in the caller's transaction, whose settings are the caller's. */
  static final Script BEGIN_CALLERS =
      Script.of(Statement.of(select(StoreSql.EPOCH_LOCK, CommandPreambleSql.SHOW_SCOPE)));

  /** Begins a trip that only judges. */
  static final Script SHOW = Script.of(CommandPreambleSql.SHOW);

  /** Says whether a text is JSON. */
  static final Script IS_JSON =
      Script.of(
          Statement.ofRows(
              select(
                  SessionSettings.function(
                      "pg_input_is_valid",
                      SQLDataType.BOOLEAN,
                      param("text", SQLDataType.CLOB),
                      inline("json")))));

  /** Keeps the scope from being disabled meanwhile. */
  static final Script LOCK_SCOPE =
      Script.of(Statement.of(select(SessionSettings.lockShared(CommandPreambleSql.SCOPE_KEY))));

  /** Reads the store, what was performed under the ids of the command, and the scope. */
  static final Script READ =
      Script.of(
          StoreSql.READ,
          Statement.ofRows(
              select(
                      OPERATOR_COMMAND.COMMAND_ID,
                      OPERATOR_COMMAND.FINGERPRINT,
                      OPERATOR_COMMAND.AFFECTED)
                  .from(OPERATOR_COMMAND)
                  .where(OPERATOR_COMMAND.SCOPE_KEY.eq(CommandPreambleSql.SCOPE_KEY))
                  .and(OPERATOR_COMMAND.COMMAND_ID.eq(any(COMMAND_IDS)))),
          Statement.ofRows(
              select(SCOPE.DISABLED_AT)
                  .from(SCOPE)
                  .where(SCOPE.SCOPE_KEY.eq(CommandPreambleSql.SCOPE_KEY))));

  /** Remembers a command, with one row for each Work. */
  static final Script RECORD =
      Script.of(
          Statement.of(
              insertInto(
                      OPERATOR_COMMAND,
                      OPERATOR_COMMAND.SCOPE_KEY,
                      OPERATOR_COMMAND.COMMAND_ID,
                      OPERATOR_COMMAND.FINGERPRINT,
                      OPERATOR_COMMAND.KIND,
                      OPERATOR_COMMAND.WORK_ID,
                      OPERATOR_COMMAND.ACTOR,
                      OPERATOR_COMMAND.REASON,
                      OPERATOR_COMMAND.AFFECTED)
                  .select(
                      select(
                              CommandPreambleSql.SCOPE_KEY,
                              EACH.column(COMMAND_IDS),
                              FINGERPRINT,
                              KIND,
                              nullif(EACH.column(WORK_IDS), inline(CommandPreambleSql.NO_WORK)),
                              ACTOR,
                              REASON,
                              param("affected", SQLDataType.BIGINT))
                          .from(EACH.table()))));

  /**
   * Counts the Works that a decision has changed: its id and a colon begin their commands, and a
   * semicolon is what follows the colon.
   */
  static final Script COUNT =
      Script.of(
          SearchSql.SHOW,
          Statement.ofRows(
              select(count().cast(SQLDataType.BIGINT))
                  .from(SearchSql.GIVEN_SCOPES)
                  .join(OPERATOR_COMMAND)
                  .on(OPERATOR_COMMAND.SCOPE_KEY.eq(SearchSql.GIVEN))
                  .and(OPERATOR_COMMAND.COMMAND_ID.gt(COMMAND_ID.concat(inline(":"))))
                  .and(OPERATOR_COMMAND.COMMAND_ID.lt(COMMAND_ID.concat(inline(";"))))
                  .and(OPERATOR_COMMAND.FINGERPRINT.eq(FINGERPRINT))));

  /** For commands that have made Work due. */
  static final Script WAKE = Script.of(WakeSql.NOTIFY_IF_IDLE);

  /** One entry of the history for each Work that a step has decided about. */
  static CommonTableExpression<?> tell(String decided, Field<Instant> at, Field<String> code) {
    return name("explained")
        .as(
            insertInto(
                    WORK_EVENT,
                    WORK_EVENT.RECORDED_AT,
                    WORK_EVENT.SCOPE_KEY,
                    WORK_EVENT.LEASE_GENERATION,
                    WORK_EVENT.WORK_ID,
                    WORK_EVENT.EVENT,
                    WORK_EVENT.CODE,
                    WORK_EVENT.ACTOR,
                    WORK_EVENT.REASON)
                .select(
                    select(
                            at,
                            CommandPreambleSql.SCOPE_KEY,
                            column(decided, DISPATCH.LEASE_GENERATION),
                            column(decided, DISPATCH.WORK_ID),
                            KIND,
                            code,
                            ACTOR,
                            REASON)
                        .from(cte(decided)))
                .returning(WORK_EVENT.WORK_ID));
  }

  private CommandSql() {}
}
