package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.ATTEMPT_ERROR;
import static dev.handofffence.generated.Tables.COMPLETION_EVENT;
import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.FAILING_CALL;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.named;
import static org.jooq.impl.DSL.count;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.least;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;

import dev.handofffence.internal.sql.Conditions;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.operator.ErrorSource;
import dev.handofffence.operator.FailingCall;
import dev.handofffence.operator.WorkError;
import dev.handofffence.operator.WorkView;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import org.jooq.CommonTableExpression;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.ResultQuery;
import org.jooq.Table;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;

/** Reads stored errors, and lists and retries failing completion callbacks and reconcilers. */
final class FailingCallSql {

  private static final Field<Instant> NOW = SessionSettings.clock();
  private static final Field<Long> NUMBER = count().cast(SQLDataType.BIGINT).as("number");
  private static final Field<Instant> NEXT_CALL_AT = named("next_call_at", SQLDataType.INSTANT);
  private static final Param<Long> SCOPE_KEY = CommandPreambleSql.SCOPE_KEY;

  /** A lateral subquery for each scope's failing calls. */
  private static final Table<?> OF_SCOPE =
      select(FAILING_CALL.WORK_ID, FAILING_CALL.CONTRACT_KEY, FAILING_CALL.SOURCE)
          .from(FAILING_CALL)
          .where(FAILING_CALL.SCOPE_KEY.eq(SearchSql.GIVEN))
          .offset(inline(0))
          .asTable("failing");

  /** A lateral subquery for each selected job's failing call. */
  private static final Table<?> OF_TARGET =
      select(
              FAILING_CALL.SOURCE,
              FAILING_CALL.CALLS,
              FAILING_CALL.DUE_AT.as(NEXT_CALL_AT),
              FAILING_CALL.EXCEPTION_CLASS)
          .from(FAILING_CALL)
          .where(FAILING_CALL.SCOPE_KEY.eq(SCOPE_KEY))
          .and(FAILING_CALL.WORK_ID.eq(CommandSql.WORK_IDS.field()))
          .limit(inline(1))
          .asTable("failing");

  static final Statement COUNTS =
      Statement.ofRows(
          select(CONTRACT.NAME, column(OF_SCOPE, FAILING_CALL.SOURCE), NUMBER)
              .from(SearchSql.GIVEN_SCOPES, lateral(OF_SCOPE), CONTRACT)
              .where(CONTRACT.CONTRACT_KEY.eq(column(OF_SCOPE, FAILING_CALL.CONTRACT_KEY)))
              .groupBy(CONTRACT.NAME, column(OF_SCOPE, FAILING_CALL.SOURCE)));

  static final Statement CALLS =
      Statement.ofRows(
          select(CommandSql.TARGETS.ordinality())
              .select(OF_TARGET.fields())
              .from(CommandSql.TARGETS.table(), lateral(OF_TARGET)));

  static final Statement ERRORS =
      Statement.ofRows(
          select(ATTEMPT_ERROR.fields())
              .from(ATTEMPT_ERROR)
              .where(ATTEMPT_ERROR.SCOPE_KEY.eq(SCOPE_KEY))
              .and(ATTEMPT_ERROR.WORK_ID.eq(CommandPreambleSql.WORK_ID))
              .orderBy(ATTEMPT_ERROR.RECORDED_AT));

  /** Makes the targets' calls due and records that in their history. Skips a running callback. */
  static final Statement RETRY = retry();

  private FailingCallSql() {}

  private static Statement retry() {
    CommonTableExpression<?> callbacks =
        name("callbacks").as(makeDue(COMPLETION_EVENT, COMPLETION_EVENT.DUE_AT));
    CommonTableExpression<?> reconcilers =
        name("reconcilers").as(makeDue(DISPATCH, DISPATCH.RECONCILE_AT));
    CommonTableExpression<?> changed =
        name("changed")
            .fields("work_id", "lease_generation")
            .as(
                select(column(callbacks, DISPATCH.WORK_ID), inline(0))
                    .from(callbacks)
                    .union(
                        select(column(reconcilers, DISPATCH.WORK_ID), inline(0))
                            .from(reconcilers)));
    return Statement.ofRows(
        DSL.with(
                callbacks,
                reconcilers,
                changed,
                CommandSql.insertHistory(changed, NOW, inline(null, SQLDataType.VARCHAR)))
            .select(column(changed, DISPATCH.WORK_ID))
            .from(changed));
  }

  private static ResultQuery<?> makeDue(Table<?> table, Field<Instant> dueAt) {
    Field<Object> ctid = field(name("ctid"));
    Field<UUID> workId = field(table.getQualifiedName().append("work_id"), SQLDataType.UUID);
    Table<?> locked =
        select(ctid.as("location"))
            .from(table)
            .where(named("scope_key", SQLDataType.BIGINT).eq(SCOPE_KEY))
            .and(workId.eq(CommandSql.WORK_IDS.field()))
            .and(Conditions.isTrue(dueAt.isNotNull()))
            .forNoKeyUpdate()
            .skipLocked()
            .asTable("locked");
    return update(table)
        .set(dueAt, least(dueAt, NOW))
        .where(
            "{0} = any (array({1}))",
            ctid, select(locked.fields()).from(CommandSql.TARGETS.table(), lateral(locked)))
        .returningResult(workId);
  }

  static FailingCall.Count readCount(Row row) {
    return new FailingCall.Count(row.get(CONTRACT.NAME), source(row), row.get(NUMBER));
  }

  static FailingCall readCall(WorkView work, Row row) {
    return new FailingCall(
        work,
        source(row),
        row.get(FAILING_CALL.CALLS),
        row.get(NEXT_CALL_AT),
        Optional.ofNullable(row.get(FAILING_CALL.EXCEPTION_CLASS)));
  }

  static WorkError readError(Row row) {
    return new WorkError(
        row.get(ATTEMPT_ERROR.RECORDED_AT),
        source(row),
        row.get(ATTEMPT_ERROR.NUMBER),
        row.get(ATTEMPT_ERROR.EXCEPTION_CLASS),
        row.get(ATTEMPT_ERROR.MESSAGE),
        row.get(ATTEMPT_ERROR.STACK_TRACE));
  }

  private static ErrorSource source(Row row) {
    return ErrorSource.valueOf(row.get(ATTEMPT_ERROR.SOURCE).toUpperCase(Locale.ROOT));
  }
}
