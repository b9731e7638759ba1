package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.OPERATOR_COMMAND;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.WORK_EVENT;
import static dev.handofffence.internal.sql.Columns.column;
import static org.jooq.impl.DSL.count;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.nullif;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectOne;

import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.sql.Columns;
import dev.handofffence.internal.sql.PlannerSql;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.HistorySql;
import dev.handofffence.internal.store.ServerSql;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.internal.store.WakeSql;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.jooq.CommonTableExpression;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** The statements that begin and record a command. */
final class CommandSql {

  static final Param<Long> AFFECTED = param("affected", SQLDataType.BIGINT);

  static final Param<String> TEXT = param("text", SQLDataType.CLOB);

  static final Param<String> KIND = param("kind", SQLDataType.VARCHAR);
  static final Param<String> ACTOR = param("actor", SQLDataType.VARCHAR);
  static final Param<String> REASON = param("reason", SQLDataType.VARCHAR);

  static final Param<String> COMMAND_ID = param("command_id", SQLDataType.VARCHAR);

  static final Param<byte[]> FINGERPRINT = param("fingerprint", SQLDataType.BLOB);

  /** The ID under which a command is stored for one job. */
  record Target(String commandId, UUID workId) {}

  private static final ArrayColumn<Target, String> COMMAND_IDS =
      ArrayColumn.of("target", "command_id", SQLDataType.VARCHAR, Target::commandId);
  static final ArrayColumn<Target, UUID> WORK_IDS =
      ArrayColumn.of("target", "work_id", SQLDataType.UUID, Target::workId);
  static final ArrayTable<Target> TARGETS = new ArrayTable<>(List.of(COMMAND_IDS, WORK_IDS));

  static final Field<Boolean> VALID_JSON = Columns.named("valid_json", SQLDataType.BOOLEAN);
  static final Field<Long> CHANGED = count().cast(SQLDataType.BIGINT).as("changed");

  /** Long enough to wait for an open handoff, which locks its job until the application commits. */
  private static final String LOCK_TIMEOUT = "10s";

  /** Prepares a transaction that the library owns. */
  static final Script BEGIN =
      Script.of(
          Statement.of(
              select(
                      SessionSettings.setLocally("lock_timeout", inline(LOCK_TIMEOUT)),
                      StoreSql.durableCommit(),
                      StoreSql.EPOCH_LOCK,
                      ServerSql.CHECK,
                      CommandPreambleSql.SET_SCOPE)
                  .select(PlannerSql.USE_INDEXES)));

  /** Prepares a dry run. */
  static final Script PREAMBLE = Script.of(CommandPreambleSql.PREAMBLE);

  static final Statement VALIDATE_JSON =
      Statement.ofRows(
          select(
              SessionSettings.function(
                      "pg_input_is_valid", SQLDataType.BOOLEAN, TEXT, inline("json"))
                  .as(VALID_JSON)));

  static final Script IS_JSON = Script.of(VALIDATE_JSON);

  /** Prevents the scope from being disabled concurrently. */
  static final Script LOCK_SCOPE =
      Script.of(Statement.of(select(SessionSettings.lockShared(CommandPreambleSql.SCOPE_KEY))));

  static final Statement PREVIOUS_COMMANDS = previousCommands();

  static final Statement SCOPE_STATE =
      Statement.ofRows(
          select(SCOPE.DISABLED_AT)
              .from(SCOPE)
              .where(SCOPE.SCOPE_KEY.eq(CommandPreambleSql.SCOPE_KEY))
              .and(SCOPE.SCOPE_ID.eq(CommandPreambleSql.SCOPE_ID)));

  static final Script READ = Script.of(StoreSql.READ, PREVIOUS_COMMANDS, SCOPE_STATE);

  /** Stores the command, with one row per job. */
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
                              COMMAND_IDS.field(),
                              FINGERPRINT,
                              KIND,
                              nullif(WORK_IDS.field(), inline(CommandPreambleSql.NO_WORK)),
                              ACTOR,
                              REASON,
                              AFFECTED)
                          .from(TARGETS.table()))));

  static final Statement COUNT_CHANGED =
      Statement.ofRows(
          select(CHANGED)
              .from(
                  SearchSql.GIVEN_SCOPES,
                  lateral(
                      selectOne()
                          .from(OPERATOR_COMMAND)
                          .where(OPERATOR_COMMAND.SCOPE_KEY.eq(SearchSql.GIVEN))
                          .and(OPERATOR_COMMAND.COMMAND_ID.gt(COMMAND_ID.concat(inline(":"))))
                          .and(OPERATOR_COMMAND.COMMAND_ID.lt(COMMAND_ID.concat(inline(";"))))
                          .and(OPERATOR_COMMAND.FINGERPRINT.eq(FINGERPRINT))
                          .offset(inline(0)) // forces one range scan per scope
                          .asTable("command"))));

  /**
   * Counts the jobs that a command has changed. Stored IDs have the form {@code commandId:workId};
   * the range ends at the semicolon, which follows the colon in ASCII.
   */
  static final Script COUNT = Script.of(SearchSql.PREAMBLE, COUNT_CHANGED);

  /** Notifies idle workers after a command has made jobs due. */
  static final Script WAKE = Script.of(WakeSql.NOTIFY_IF_IDLE);

  /** Inserts a history entry for each row of {@code changed}. */
  static CommonTableExpression<?> insertHistory(
      Table<?> changed, Field<Instant> at, Field<String> code) {

    return name("audit")
        .as(
            HistorySql.insert(
                    select(
                            at,
                            CommandPreambleSql.SCOPE_KEY,
                            column(changed, DISPATCH.LEASE_GENERATION),
                            column(changed, DISPATCH.WORK_ID),
                            KIND,
                            code,
                            ACTOR,
                            REASON)
                        .from(changed))
                .returning(WORK_EVENT.WORK_ID));
  }

  private CommandSql() {}

  private static Statement previousCommands() {
    Table<?> previous =
        select(OPERATOR_COMMAND.COMMAND_ID, OPERATOR_COMMAND.FINGERPRINT, OPERATOR_COMMAND.AFFECTED)
            .from(OPERATOR_COMMAND)
            .where(OPERATOR_COMMAND.SCOPE_KEY.eq(CommandPreambleSql.SCOPE_KEY))
            .and(OPERATOR_COMMAND.COMMAND_ID.eq(COMMAND_IDS.field()))
            .limit(inline(1)) // forces one lookup per command
            .asTable("previous");
    return Statement.ofRows(select(previous.fields()).from(TARGETS.table(), lateral(previous)));
  }
}
