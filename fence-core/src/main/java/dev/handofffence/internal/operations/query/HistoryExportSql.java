package dev.handofffence.internal.operations.query;

import static dev.handofffence.generated.Tables.EPOCH;
import static dev.handofffence.generated.Tables.FAILOVER;
import static dev.handofffence.generated.Tables.OPERATOR_COMMAND;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.UNMATCHED_OUTCOME;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.generated.Tables.WORK_HISTORY;
import static dev.handofffence.generated.Tables.WORK_STATE;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.named;
import static dev.handofffence.internal.sql.Columns.sameColumn;
import static dev.handofffence.internal.store.ScopedSql.SCOPE_KEY;
import static org.jooq.impl.DSL.castNull;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.greatest;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.rowNumber;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectOne;
import static org.jooq.impl.DSL.trueCondition;
import static org.jooq.impl.DSL.when;

import dev.handofffence.internal.operations.view.Views;
import dev.handofffence.internal.sql.Conditions;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.ScopedSql;
import dev.handofffence.tools.AuditEntry;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Record;
import org.jooq.Record1;
import org.jooq.Select;
import org.jooq.SelectSelectStep;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;
import org.jspecify.annotations.Nullable;

/**
 * Reads the history of a period. No index orders events by time, because it would slow down every
 * job. A query therefore examines one page of a scope's rows in key order, and returns their events
 * in the period. It also returns the last row of a full page, which supplies the next cursor.
 */
final class HistoryExportSql {

  static final int PAGE_SIZE = 500;

  static final Param<Instant> FROM = param("from_time", SQLDataType.INSTANT);
  static final Param<Instant> TO = param("to_time", SQLDataType.INSTANT);

  /** The {@link #CURSOR} of the last row of the previous page. */
  static final Param<String> AFTER = param("after", SQLDataType.CLOB);

  static final Field<String> CURSOR = named("page_cursor", SQLDataType.CLOB);

  /** The position in its page of the row that an event belongs to, starting at 1. */
  static final Field<Integer> POSITION = named("number", SQLDataType.INTEGER);

  private static final Field<Instant> TIME = named("event_time", SQLDataType.INSTANT);
  private static final Field<String> EVENT = named("event_name", SQLDataType.CLOB);
  private static final Field<String> CODE = named("event_code", SQLDataType.CLOB);
  private static final Field<String> REFERENCE = named("event_reference", SQLDataType.CLOB);
  private static final Field<String> ACTOR = named("event_actor", SQLDataType.CLOB);
  private static final Field<String> REASON = named("event_reason", SQLDataType.CLOB);

  private static final Field<String> LOGIN = named("event_login", SQLDataType.CLOB);
  private static final Field<String> ARGUMENTS = named("event_arguments", SQLDataType.CLOB);
  private static final Field<String> NONE = castNull(SQLDataType.CLOB);

  /** The columns of {@code work} that identify the job of an event. */
  private static final List<Field<?>> JOB =
      List.of(WORK.WORK_ID, WORK.CONTRACT_NAME, WORK.IDEMPOTENCY_KEY, WORK.PROVIDER_KEY);

  private static final List<Field<?>> NO_JOB =
      JOB.stream().<Field<?>>map(each -> castNull(each).as(each.getName())).toList();

  static final Statement STORE_EVENTS = storeEvents();
  static final Statement JOB_EVENTS = jobEvents();
  static final Statement COMMANDS = commands();
  static final Statement FOREIGN_OPERATIONS = foreignOperations();

  private HistoryExportSql() {}

  /**
   * Converts a row. Returns empty for a row that supplies only the cursor.
   *
   * @param scope null for an entry that belongs to no scope, such as one of the {@link
   *     #STORE_EVENTS}
   */
  static Optional<AuditEntry> entry(Row row, @Nullable String scope) {
    if (row.get(EVENT) == null) {
      return Optional.empty();
    }
    Optional<AuditEntry.Job> job =
        Optional.ofNullable(row.get(WORK.WORK_ID))
            .map(id ->
                new Views.AuditEntry.Job(
                    id,
                    row.get(WORK.CONTRACT_NAME),
                    row.get(WORK.IDEMPOTENCY_KEY),
                    row.get(WORK.PROVIDER_KEY)));
    return Optional.of(
        new Views.AuditEntry(
            row.get(TIME),
            row.get(EVENT),
            Optional.ofNullable(scope),
            job,
            Optional.ofNullable(row.get(CODE)),
            Optional.ofNullable(row.get(REFERENCE)),
            Optional.ofNullable(row.get(ACTOR)),
            Optional.ofNullable(row.get(REASON)),
            Optional.ofNullable(row.get(LOGIN)),
            Optional.ofNullable(row.get(ARGUMENTS)).filter(text -> !text.isEmpty())));
  }

  private static SelectSelectStep<Record> event(
      Field<Instant> time,
      Field<String> name,
      Field<String> code,
      Field<String> reference,
      Field<String> actor,
      Field<String> reason) {
    return event(time, name, code, reference, actor, reason, NONE, NONE);
  }

  private static SelectSelectStep<Record> event(
      Field<Instant> time,
      Field<String> name,
      Field<String> code,
      Field<String> reference,
      Field<String> actor,
      Field<String> reason,
      Field<String> login,
      Field<String> arguments) {
    return select(
        List.of(
            time.as(TIME),
            name.as(EVENT),
            code.as(CODE),
            reference.as(REFERENCE),
            actor.as(ACTOR),
            reason.as(REASON),
            login.as(LOGIN),
            arguments.as(ARGUMENTS)));
  }

  private static Condition isInPeriod(Field<Instant> time) {
    return Conditions.isTrue(time.ge(FROM).and(time.lt(TO)));
  }

  private static Statement storeEvents() {
    Table<?> events =
        event(
                EPOCH.ACTIVATED_AT,
                inline("epoch_activated"),
                EPOCH.EPOCH_.cast(SQLDataType.CLOB),
                NONE,
                EPOCH.ACTOR,
                EPOCH.REASON,
                EPOCH.LOGIN,
                NONE)
            .from(EPOCH)
            .unionAll(
                event(
                        FAILOVER.DETECTED_AT,
                        inline("failover_detected"),
                        FAILOVER.KIND,
                        NONE,
                        NONE,
                        NONE)
                    .from(FAILOVER))
            .unionAll(
                event(
                        FAILOVER.ACKNOWLEDGED_AT,
                        inline("failover_acknowledged"),
                        FAILOVER.KIND,
                        NONE,
                        FAILOVER.ACTOR,
                        FAILOVER.REASON)
                    .from(FAILOVER))
            .asTable("events");
    return Statement.ofRows(
        select(events.fields())
            .select(NO_JOB)
            .from(events)
            .where(isInPeriod(column(events, TIME)))
            .orderBy(column(events, TIME)));
  }

  private static Statement jobEvents() {
    Table<?> page =
        page(
            WORK,
            WORK.WORK_ID,
            AFTER.cast(SQLDataType.UUID),
            WORK.WORK_ID,
            WORK.CONTRACT_NAME,
            WORK.IDEMPOTENCY_KEY,
            WORK.PROVIDER_KEY,
            WORK.ENQUEUED_AT);
    Field<UUID> id = column(page, WORK.WORK_ID);
    var history = WORK_HISTORY;
    // For a reported outcome, the history's column "reason" holds the reference.
    Condition isReport =
        history.EVENT.in(inline("outcome"), inline("late_outcome"), inline("reversed"));
    Field<String> ofAttempt =
        field(
            select(PERMIT.REFERENCE)
                .from(PERMIT)
                .where(ScopedSql.isSameJob(PERMIT, history))
                .and(PERMIT.LEASE_GENERATION.eq(history.LEASE_GENERATION)));
    // Step 2 of the history is the end of an attempt, whose reference is in its permit.
    Field<String> reference =
        when(isReport, history.REASON).when(history.STEP.eq(inline(2)), ofAttempt);

    // If an operator's command has added a history entry, the login and the arguments are in the
    // command's audit record. That record is written right after the entry, while the job is still
    // locked, so it is the first matching one from that time on. The planner must find it with the
    // index on work_id. IS TRUE therefore hides the conditions on scope_key and performed_at from
    // the other indexes, and greatest(), which always equals performed_at here, does the same for
    // the ordering.
    var command = OPERATOR_COMMAND;
    Table<?> record =
        select(command.LOGIN, command.ARGUMENTS)
            .from(command)
            .where(history.ACTOR.isNotNull())
            .and(command.WORK_ID.eq(history.WORK_ID))
            .and(Conditions.isTrue(command.SCOPE_KEY.eq(SCOPE_KEY)))
            .and(Conditions.isTrue(command.PERFORMED_AT.ge(history.RECORDED_AT)))
            .and(command.KIND.eq(history.EVENT))
            .and(command.ACTOR.eq(history.ACTOR))
            .and(command.REASON.eq(history.REASON))
            .orderBy(greatest(command.PERFORMED_AT, history.RECORDED_AT))
            .limit(inline(1))
            .asTable("recorded");
    Table<?> events =
        event(
                history.RECORDED_AT,
                history.EVENT,
                history.CODE,
                reference,
                history.ACTOR,
                when(isReport.not(), history.REASON),
                column(record, command.LOGIN),
                column(record, command.ARGUMENTS))
            .select(JOB.stream().map(each -> column(page, each)).toList())
            .select(history.LEASE_GENERATION, history.STEP)
            .from(history)
            .leftJoin(lateral(record))
            .on(trueCondition())
            .where(ScopedSql.isJob(history, SCOPE_KEY, id))
            .and(isInPeriod(history.RECORDED_AT))
            .and(column(page, WORK.ENQUEUED_AT).lt(TO))
            .and(Conditions.inArray(id, jobsWithEvents()))
            .offset(inline(0)) // runs this subquery once per job
            .asTable("events");
    return eventsOf(
        page, events, column(events, history.LEASE_GENERATION), column(events, history.STEP));
  }

  /**
   * Selects the jobs of the page that have an event in the period. One scan of the history over the
   * page's range of IDs costs a small part of looking up each job's history.
   */
  private static Select<Record1<UUID>> jobsWithEvents() {
    Field<UUID> after = AFTER.cast(SQLDataType.UUID);
    Field<UUID> endOfFullPage =
        field(
            select(WORK.WORK_ID)
                .from(WORK)
                .where(WORK.SCOPE_KEY.eq(SCOPE_KEY))
                .and(WORK.WORK_ID.gt(after))
                .orderBy(WORK.WORK_ID)
                .limit(inline(1))
                .offset(inline(PAGE_SIZE - 1)));
    var history = WORK_HISTORY.as("scanned");
    return select(history.WORK_ID)
        .from(history)
        .where(history.SCOPE_KEY.eq(SCOPE_KEY))
        .and(history.WORK_ID.gt(after))
        .and(history.WORK_ID.le(select(coalesce(endOfFullPage, inline(Search.FIRST_CURSOR)))))
        .and(isInPeriod(history.RECORDED_AT));
  }

  /**
   * Selects the commands that no job's history shows: those that concern no job, and those whose
   * job has been purged.
   */
  private static Statement commands() {
    var command = OPERATOR_COMMAND;
    Table<?> page =
        page(
            command,
            command.COMMAND_ID,
            AFTER,
            command.PERFORMED_AT,
            command.KIND,
            command.WORK_ID,
            command.ACTOR,
            command.REASON,
            command.LOGIN,
            command.ARGUMENTS);
    Table<?> job =
        select(JOB)
            .select(field(WORK.PAYLOAD.isNull()).as(WORK_STATE.PURGED))
            .from(WORK)
            .where(ScopedSql.isJob(WORK, SCOPE_KEY, column(page, command.WORK_ID)))
            .limit(inline(1))
            .asTable("job");
    Table<?> events =
        event(
                column(page, command.PERFORMED_AT),
                column(page, command.KIND),
                NONE,
                NONE,
                column(page, command.ACTOR),
                column(page, command.REASON),
                column(page, command.LOGIN),
                column(page, command.ARGUMENTS))
            .select(JOB.stream().map(each -> column(job, each)).toList())
            .from(selectOne().asTable("one").leftJoin(lateral(job)).on(trueCondition()))
            .where(isInPeriod(column(page, command.PERFORMED_AT)))
            // The job has been purged, or the join has found none.
            .and(Conditions.isNotTrue(condition(column(job, WORK_STATE.PURGED)).not()))
            .offset(inline(0))
            .asTable("events");
    return eventsOf(page, events);
  }

  private static Statement foreignOperations() {
    var foreign = UNMATCHED_OUTCOME;
    Table<?> page =
        page(
            foreign,
            foreign.ID,
            AFTER.cast(SQLDataType.UUID),
            foreign.SOURCE,
            foreign.REFERENCE,
            foreign.RECORDED_AT,
            foreign.ACKNOWLEDGED_AT,
            foreign.ACTOR,
            foreign.REASON);
    Field<String> reference = column(page, foreign.REFERENCE);
    Field<Instant> recordedAt = column(page, foreign.RECORDED_AT);
    Field<Instant> acknowledgedAt = column(page, foreign.ACKNOWLEDGED_AT);
    Table<?> events =
        event(
                recordedAt,
                inline("foreign_operation"),
                NONE,
                reference,
                column(page, foreign.SOURCE),
                NONE)
            .select(NO_JOB)
            .where(isInPeriod(recordedAt))
            .unionAll(
                event(
                        acknowledgedAt,
                        inline("foreign_operation_acknowledged"),
                        NONE,
                        reference,
                        column(page, foreign.ACTOR),
                        column(page, foreign.REASON))
                    .select(NO_JOB)
                    .where(isInPeriod(acknowledgedAt)))
            .asTable("events");
    return eventsOf(page, events);
  }

  /** Selects the next rows of a scope by their primary key, whose last column is {@code key}. */
  private static <T> Table<?> page(
      Table<?> table, Field<T> key, Field<T> after, Field<?>... columns) {
    return select(
            key.cast(SQLDataType.CLOB).as(CURSOR), rowNumber().over().orderBy(key).as(POSITION))
        .select(columns)
        .from(table)
        .where(sameColumn(table, WORK.SCOPE_KEY).eq(SCOPE_KEY))
        .and(key.gt(after))
        .orderBy(key)
        .limit(inline(PAGE_SIZE))
        .asTable("page");
  }

  private static Statement eventsOf(Table<?> page, Table<?> events, Field<?>... tieBreakers) {
    List<Field<?>> order = new ArrayList<>(List.of(column(page, POSITION), column(events, TIME)));
    order.addAll(List.of(tieBreakers));
    return Statement.ofRows(
        select(column(page, CURSOR), column(page, POSITION))
            .select(events.fields())
            .from(page)
            .leftJoin(lateral(events))
            .on(trueCondition())
            .where(column(events, EVENT).isNotNull())
            .or(column(page, POSITION).eq(inline(PAGE_SIZE)))
            .orderBy(order));
  }
}
