package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.HANDOFF;
import static dev.handofffence.generated.Tables.OUTCOME;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.generated.Tables.WORKER;
import static dev.handofffence.generated.Tables.WORK_HISTORY;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.min;
import static org.jooq.impl.DSL.rowNumber;
import static org.jooq.impl.DSL.select;

import dev.handofffence.WorkState;
import dev.handofffence.internal.dispatch.HandoffRecordSql;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.LookupSql;
import dev.handofffence.operator.Effect;
import dev.handofffence.operator.PermitState;
import dev.handofffence.operator.PermitView;
import dev.handofffence.operator.WorkDetails;
import dev.handofffence.operator.WorkHistoryEntry;
import dev.handofffence.operator.WorkView;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jooq.Field;
import org.jooq.Record;
import org.jooq.Select;
import org.jooq.TableField;
import org.jooq.impl.SQLDataType;

/** Reads the most recent permits and history entries of a job. */
final class WorkDetailsSql {

  private static final int MAX_ROWS = 100;

  private static final Field<Instant> HANDED_OFF_AT =
      field(
              select(min(HANDOFF.RECORDED_AT))
                  .from(HANDOFF)
                  .where(
                      HandoffRecordSql.belongsTo(
                          PERMIT.SCOPE_KEY, PERMIT.WORK_ID, PERMIT.LEASE_GENERATION)))
          .as("handed_off_at");

  private static final Field<Integer> NUMBER =
      rowNumber().over().orderBy(PERMIT.LEASE_GENERATION).as("number");
  private static final Field<String> WORKER_NAME =
      coalesce(
              field(
                  select(WORKER.DISPLAY_NAME)
                      .from(WORKER)
                      .where(WORKER.WORKER_ID.eq(PERMIT.LEASE_OWNER))),
              PERMIT.LEASE_OWNER.cast(SQLDataType.CLOB))
          .as("worker");

  static final Statement PERMITS =
      Statement.ofRows(
          latestRows(
              PERMIT.SCOPE_KEY,
              PERMIT.WORK_ID,
              List.of(PERMIT.LEASE_GENERATION),
              List.of(
                  NUMBER,
                  WORKER_NAME,
                  PERMIT.CODE,
                  PERMIT.REFERENCE,
                  PERMIT.STATE,
                  PERMIT.GRANTED_AT,
                  HANDED_OFF_AT,
                  PERMIT.SETTLED_AT)));

  static final Statement HISTORY =
      Statement.ofRows(
          latestRows(
              WORK_HISTORY.SCOPE_KEY,
              WORK_HISTORY.WORK_ID,
              List.of(
                  WORK_HISTORY.RECORDED_AT,
                  WORK_HISTORY.LEASE_GENERATION,
                  WORK_HISTORY.STEP,
                  WORK_HISTORY.EVENT),
              List.of(WORK_HISTORY.CODE, WORK_HISTORY.ACTOR, WORK_HISTORY.REASON)));

  static final Statement OUTCOMES =
      Statement.ofRows(
          latestRows(
              OUTCOME.SCOPE_KEY,
              OUTCOME.WORK_ID,
              List.of(OUTCOME.RECORDED_AT),
              List.of(OUTCOME.KIND, OUTCOME.REFERENCE)));

  private static final Field<Boolean> MAY_HIDE_EFFECT =
      field(FinalStateSql.MAY_HIDE_EFFECT).as("may_hide_effect");

  private static final Statement JOB =
      Statement.ofRows(
          select(MAY_HIDE_EFFECT, LookupSql.REFERENCE)
              .from(WORK)
              .join(CONTRACT)
              .on(CONTRACT.CONTRACT_KEY.eq(WORK.CONTRACT_KEY))
              .where(OutcomeSql.isJob(WORK.SCOPE_KEY, WORK.WORK_ID)));

  static final Script READ =
      Script.of(CommandPreambleSql.PREAMBLE, PERMITS, HISTORY, OUTCOMES, JOB);

  private WorkDetailsSql() {}

  static Binds binds(WorkView work) {
    return CommandPreambleSql.scope(work.scope()).set(CommandPreambleSql.WORK_ID, work.workId());
  }

  static WorkDetails details(WorkView work, Results results) {
    return new WorkDetails(
        work,
        oldestFirst(results.of(PERMITS), WorkDetailsSql::permit),
        oldestFirst(results.of(HISTORY), WorkDetailsSql::entry),
        effect(work, results),
        Stream.concat(
                results.of(JOB).stream().map(row -> row.get(LookupSql.REFERENCE)),
                results.of(OUTCOMES).stream().map(row -> row.get(OUTCOME.REFERENCE)))
            .filter(Objects::nonNull)
            .findFirst());
  }

  /**
   * Derives the effect from both the state and the outcomes, because a late outcome does not change
   * the state of a finished job.
   */
  private static Effect effect(WorkView work, Results results) {
    Rows outcomes = results.of(OUTCOMES);
    if (work.state() == WorkState.SUCCEEDED) {
      return hasOutcome(outcomes, "rejected", work.changedAt()) ? Effect.UNKNOWN : Effect.YES;
    } else if (hasOutcome(outcomes, "applied", Instant.MIN)) {
      return Effect.YES;
    }
    boolean isUnknown =
        work.state().isTerminal()
            ? results.of(JOB).stream().anyMatch(row -> row.get(MAY_HIDE_EFFECT))
            : work.ambiguous() || work.leaseExpiresAt().isPresent();
    return isUnknown ? Effect.UNKNOWN : Effect.NO;
  }

  private static boolean hasOutcome(Rows outcomes, String kind, Instant after) {
    return outcomes.stream()
        .anyMatch(
            row ->
                kind.equals(row.get(OUTCOME.KIND)) && row.get(OUTCOME.RECORDED_AT).isAfter(after));
  }

  private static <T> List<T> oldestFirst(Rows newestFirst, Function<Row, T> mapper) {
    List<T> reversed = new ArrayList<>(newestFirst.map(mapper));
    Collections.reverse(reversed);
    return reversed;
  }

  private static PermitView permit(Row row) {
    return new PermitView(
        row.get(NUMBER),
        row.get(PERMIT.LEASE_GENERATION),
        PermitState.valueOf(row.get(PERMIT.STATE).name().toUpperCase(Locale.ROOT)),
        row.get(PERMIT.GRANTED_AT),
        Optional.ofNullable(row.get(HANDED_OFF_AT)),
        Optional.ofNullable(row.get(PERMIT.SETTLED_AT)),
        Optional.ofNullable(row.get(PERMIT.CODE)),
        Optional.ofNullable(row.get(PERMIT.REFERENCE)),
        Optional.ofNullable(row.get(WORKER_NAME)));
  }

  private static WorkHistoryEntry entry(Row row) {
    return new WorkHistoryEntry(
        row.get(WORK_HISTORY.RECORDED_AT),
        row.get(WORK_HISTORY.EVENT),
        row.get(WORK_HISTORY.LEASE_GENERATION),
        Optional.ofNullable(row.get(WORK_HISTORY.CODE)),
        Optional.ofNullable(row.get(WORK_HISTORY.ACTOR)),
        Optional.ofNullable(row.get(WORK_HISTORY.REASON)));
  }

  private static <R extends Record> Select<?> latestRows(
      TableField<R, Long> scopeKey,
      TableField<R, UUID> workId,
      List<Field<?>> order,
      List<Field<?>> extraColumns) {
    return select(order)
        .select(extraColumns)
        .from(scopeKey.getTable())
        .where(scopeKey.eq(CommandPreambleSql.SCOPE_KEY))
        .and(workId.eq(CommandPreambleSql.WORK_ID))
        .orderBy(order.stream().map(Field::desc).toList())
        .limit(inline(MAX_ROWS));
  }
}
