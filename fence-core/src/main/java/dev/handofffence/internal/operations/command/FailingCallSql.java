package dev.handofffence.internal.operations.command;

import static dev.handofffence.generated.Tables.COMPLETION_EVENT;
import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.FAILING_CALL;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.named;
import static dev.handofffence.internal.store.ScopedSql.NOW;
import static dev.handofffence.internal.store.ScopedSql.SCOPE_KEY;
import static dev.handofffence.internal.store.ScopedSql.isJob;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.least;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.with;

import dev.handofffence.internal.command.CommandSql;
import dev.handofffence.internal.operations.view.Views;
import dev.handofffence.internal.sql.Conditions;
import dev.handofffence.internal.sql.Enums;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.operator.ErrorSource;
import dev.handofffence.operator.FailingCall;
import dev.handofffence.operator.WorkView;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import org.jooq.Field;
import org.jooq.ResultQuery;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** Lists and retries the completion callbacks and reconcilers that are failing. */
public final class FailingCallSql {

  private static final Field<Instant> NEXT_CALL_AT = FAILING_CALL.DUE_AT.as("next_call_at");
  static final Field<String> CONTRACT_NAME =
      select(CONTRACT.NAME)
          .from(CONTRACT)
          .where(CONTRACT.CONTRACT_KEY.eq(FAILING_CALL.CONTRACT_KEY))
          .asField("contract_name");

  /**
   * Returns the failing calls of the jobs in {@link CommandSql#TARGETS}. A job can have several.
   */
  static final Statement CALLS = calls();

  /**
   * Schedules an immediate retry of the failing calls of the jobs in {@link CommandSql#TARGETS},
   * and adds a history entry to each job. Returns the IDs of the changed jobs.
   */
  static final Statement RETRY = retry();

  private FailingCallSql() {}

  private static Statement calls() {
    Table<?> call =
        select(FAILING_CALL.SOURCE, FAILING_CALL.CALLS, NEXT_CALL_AT, FAILING_CALL.EXCEPTION_CLASS)
            .select(CONTRACT_NAME)
            .from(FAILING_CALL)
            .where(isJob(FAILING_CALL, SCOPE_KEY, CommandSql.WORK_IDS.field()))
            .offset(inline(0)) // forces one lookup per job
            .asTable("failing");
    return Statement.ofRows(
        select(CommandSql.TARGETS.ordinality())
            .select(call.fields())
            .from(CommandSql.TARGETS.table(), lateral(call)));
  }

  private static Statement retry() {
    var callbacks =
        name("callbacks")
            .as(makeDue(COMPLETION_EVENT, COMPLETION_EVENT.WORK_ID, COMPLETION_EVENT.DUE_AT));
    var reconcilers =
        name("reconcilers").as(makeDue(DISPATCH, DISPATCH.WORK_ID, DISPATCH.RECONCILE_AT));
    var jobs =
        select(column(callbacks, DISPATCH.WORK_ID), inline(0).as(DISPATCH.LEASE_GENERATION))
            .from(callbacks)
            .union(select(column(reconcilers, DISPATCH.WORK_ID), inline(0)).from(reconcilers));
    var changed = name("changed").as(jobs);
    var history = CommandSql.insertHistory(changed, inline(null, SQLDataType.VARCHAR));
    return Statement.ofRows(
        with(callbacks, reconcilers, changed, history)
            .select(column(changed, DISPATCH.WORK_ID))
            .from(changed));
  }

  /**
   * Makes the rows of the selected jobs due now, unless they are already due. Skips locked rows,
   * such as the completion event of a running callback. The update finds the rows by their physical
   * location ({@code ctid}), so it needs no join.
   */
  private static ResultQuery<?> makeDue(Table<?> table, Field<UUID> workId, Field<Instant> dueAt) {
    Field<Object> ctid = named("ctid", SQLDataType.OTHER);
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

  static FailingCall readCall(WorkView work, Row row) {
    return new Views.FailingCall(
        work,
        Enums.of(ErrorSource.class, row.get(FAILING_CALL.SOURCE)),
        row.get(FAILING_CALL.CALLS),
        row.get(NEXT_CALL_AT),
        Optional.ofNullable(row.get(FAILING_CALL.EXCEPTION_CLASS)));
  }
}
