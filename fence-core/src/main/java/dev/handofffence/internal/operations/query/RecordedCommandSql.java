package dev.handofffence.internal.operations.query;

import static dev.handofffence.generated.Tables.OPERATOR_COMMAND;
import static dev.handofffence.internal.store.ScopedSql.BATCH_SCOPES;
import static dev.handofffence.internal.store.ScopedSql.BATCH_SCOPE_KEY;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.jobs.MatchSql;
import dev.handofffence.internal.operations.view.Views;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Conditions;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.ScopedSql;
import dev.handofffence.operator.WorkView;
import dev.handofffence.tools.RecordedCommand;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** Reads the audit records of the commands that have changed something. */
public final class RecordedCommandSql {

  private static final Param<String> COMMAND_ID = param("command_id", SQLDataType.VARCHAR);

  private static final List<Field<?>> COLUMNS =
      List.of(
          OPERATOR_COMMAND.KIND,
          OPERATOR_COMMAND.PERFORMED_AT,
          OPERATOR_COMMAND.WORK_ID,
          OPERATOR_COMMAND.ARGUMENTS);

  private static final Condition HAS_CHANGED = OPERATOR_COMMAND.AFFECTED.gt(inline(0L));

  private static final Statement OF_COMMAND = ofCommand();

  private static final Statement OF_JOB =
      Statement.ofRows(
          select(COLUMNS)
              .from(OPERATOR_COMMAND)
              .where(OPERATOR_COMMAND.WORK_ID.eq(ScopedSql.WORK_ID))
              .and(Conditions.isTrue(OPERATOR_COMMAND.SCOPE_KEY.eq(ScopedSql.SCOPE_KEY)))
              .and(HAS_CHANGED));

  private RecordedCommandSql() {}

  public static List<RecordedCommand> read(
      OperatorContext context, String commandId, Set<String> scopes) {
    List<Long> keys =
        Stream.concat(Stream.of(MatchSql.ALL_SCOPES), scopes.stream().map(ScopeKey::of)).toList();
    return oldestFirst(
        context.queryScopes(keys, OF_COMMAND, new Binds().set(COMMAND_ID, commandId)));
  }

  public static List<RecordedCommand> read(OperatorContext context, WorkView job) {
    return oldestFirst(context.query(ScopedSql.USE_SCOPE, OF_JOB, ScopedSql.binds(job)));
  }

  /** A record's ID is the command ID, a colon and a UUID. The semicolon follows the colon. */
  private static Statement ofCommand() {
    Table<?> records =
        select(COLUMNS)
            .from(OPERATOR_COMMAND)
            .where(OPERATOR_COMMAND.SCOPE_KEY.eq(BATCH_SCOPE_KEY))
            .and(OPERATOR_COMMAND.COMMAND_ID.gt(COMMAND_ID.concat(inline(":"))))
            .and(OPERATOR_COMMAND.COMMAND_ID.lt(COMMAND_ID.concat(inline(";"))))
            // Rules out a longer command ID that continues with a colon.
            .and(
                "pg_catalog.length({0}) = pg_catalog.length({1}) + 37",
                OPERATOR_COMMAND.COMMAND_ID, COMMAND_ID)
            .and(HAS_CHANGED)
            .offset(inline(0)) // runs this subquery once per scope
            .asTable("command");
    return Statement.ofRows(select(records.fields()).from(BATCH_SCOPES, lateral(records)));
  }

  private static List<RecordedCommand> oldestFirst(List<Row> rows) {
    return rows.stream()
        .<RecordedCommand>map(row ->
            new Views.RecordedCommand(
                row.get(OPERATOR_COMMAND.KIND),
                row.get(OPERATOR_COMMAND.PERFORMED_AT),
                Optional.ofNullable(row.get(OPERATOR_COMMAND.WORK_ID)),
                row.get(OPERATOR_COMMAND.ARGUMENTS)))
        .sorted(Comparator.comparing(RecordedCommand::recordedAt))
        .toList();
  }
}
