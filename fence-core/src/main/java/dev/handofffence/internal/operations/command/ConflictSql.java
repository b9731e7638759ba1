package dev.handofffence.internal.operations.command;

import static dev.handofffence.generated.Tables.CONFLICT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.OPEN_CONFLICT;
import static dev.handofffence.generated.Tables.OUTCOME;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.store.ScopedSql.isJob;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.deleteFrom;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.with;

import dev.handofffence.internal.command.CommandSql;
import dev.handofffence.internal.jobs.StoredFact;
import dev.handofffence.internal.operations.query.OperatorContext;
import dev.handofffence.internal.operations.query.WorkViewSql;
import dev.handofffence.internal.operations.view.Views;
import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.sql.Enums;
import dev.handofffence.internal.sql.PlannerSql;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.Place;
import dev.handofffence.internal.store.ReportedAmount;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.ScopedSql;
import dev.handofffence.internal.store.StoreCipher;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.operator.WorkConflict;
import dev.handofffence.operator.WorkView;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Table;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;

/** Lists and acknowledges conflicts. */
final class ConflictSql {
  /** The position of the conflict's outcome among those of its job. */
  static final Param<Integer> ENTRY = param("entry", SQLDataType.INTEGER);

  /** The kind is part of a conflict's key, because one outcome can be part of several conflicts. */
  static final Param<String> CONFLICT_KIND = param("conflict_kind", SQLDataType.CLOB);

  /** The time of the previous page's last conflict. Its job ID, entry and kind break ties. */
  static final Param<Instant> BEFORE = param("before", SQLDataType.INSTANT);

  static final List<Field<?>> ORDER =
      List.of(
          OPEN_CONFLICT.OPENED_AT, OPEN_CONFLICT.JOB_ID, OPEN_CONFLICT.ENTRY, OPEN_CONFLICT.KIND);

  private static final Field<String> OUTCOME_CODE = OUTCOME.CODE.as("outcome_code");

  /** One page of the open conflicts of all scopes. */
  private static final Table<?> PAGE =
      newest(DSL.row(ORDER).lt(DSL.row(List.of(BEFORE, ScopedSql.WORK_ID, ENTRY, CONFLICT_KIND))));

  /** Makes the scopes of the listed conflicts visible to row-level security. */
  static final Statement USE_SCOPES = setVisibleScopes(PAGE);

  /** Reads the conflicts with their jobs and outcomes. Must follow {@link #USE_SCOPES}. */
  static final Statement LIST = conflicts(PAGE);

  static final Statement OF_JOB =
      conflicts(newest(isOfJob(ScopedSql.SCOPE_KEY, ScopedSql.WORK_ID)));

  private static final ArrayColumn<WorkConflict, UUID> WORK_IDS =
      ArrayColumn.of("closing", "work_id", SQLDataType.UUID, each -> each.work().workId());
  private static final ArrayColumn<WorkConflict, Integer> ENTRIES =
      ArrayColumn.of("closing", "entry", SQLDataType.INTEGER, WorkConflict::number);

  /** Conflicts of the bound scope and {@link #CONFLICT_KIND}. */
  static final ArrayTable<WorkConflict> SELECTED = new ArrayTable<>(List.of(WORK_IDS, ENTRIES));

  /** Returns the position of each of the {@link #SELECTED} conflicts that is open. */
  static final Statement STILL_OPEN =
      Statement.ofRows(
          select(SELECTED.ordinality())
              .from(
                  SELECTED.table(),
                  lateral(
                      select(CONFLICT.ENTRY)
                          .from(CONFLICT)
                          .where(isSelected())
                          .offset(inline(0)) // runs this subquery once per conflict
                          .asTable("found"))));

  /**
   * Deletes the {@link #SELECTED} conflicts and adds history entries to their jobs. Returns a row
   * for each that existed.
   */
  static final Statement ACKNOWLEDGE = delete();

  private ConflictSql() {}

  private static Condition isSelected() {
    return isJob(CONFLICT, ScopedSql.SCOPE_KEY, WORK_IDS.field())
        .and(CONFLICT.ENTRY.eq(ENTRIES.field()))
        .and(CONFLICT.KIND.eq(CONFLICT_KIND));
  }

  /** The view's columns {@code work_id} and {@code recorded_at} omit a kind of conflict. */
  static Condition isOfJob(Field<Long> scopeKey, Field<UUID> workId) {
    return OPEN_CONFLICT.SCOPE_KEY.eq(scopeKey).and(OPEN_CONFLICT.JOB_ID.eq(workId));
  }

  private static Table<?> newest(Condition filter) {
    return select(OPEN_CONFLICT.fields())
        .from(OPEN_CONFLICT)
        .where(filter)
        .orderBy(ORDER.stream().map(Field::desc).toList())
        .limit(inline(OperatorContext.MAX_ROWS))
        .asTable("newest");
  }

  static Statement setVisibleScopes(Table<?> page) {
    Field<String> scopes =
        DSL.arrayAggDistinct(column(page, CONFLICT.SCOPE_KEY)).cast(SQLDataType.VARCHAR);
    return Statement.of(
        select(SessionSettings.setLocally(StoreSql.SCOPES, coalesce(scopes, inline(""))))
            .select(PlannerSql.USE_INDEXES)
            .from(page));
  }

  static Statement conflicts(Table<?> page) {
    Field<Long> scopeKey = column(page, CONFLICT.SCOPE_KEY);
    Field<UUID> workId = column(page, OPEN_CONFLICT.JOB_ID);
    Field<Integer> entry = column(page, CONFLICT.ENTRY);
    Table<?> job =
        WorkViewSql.selectJob(scopeKey, workId)
            .offset(inline(0)) // keeps the planner from joining whole tables
            .asTable("job");
    Table<?> outcome =
        select(OUTCOME.SOURCE, OUTCOME.REFERENCE, OUTCOME.RESULT, OUTCOME.AMOUNT, OUTCOME_CODE)
            .from(OUTCOME)
            .where(isJob(OUTCOME, scopeKey, workId))
            .and(OUTCOME.ENTRY.eq(entry))
            .offset(inline(0)) // keeps the planner from joining whole tables
            .asTable("reported");
    return Statement.ofRows(
        select(entry, column(page, CONFLICT.KIND), column(page, OPEN_CONFLICT.OPENED_AT))
            .select(outcome.fields())
            .select(job.fields())
            .from(page, lateral(job), lateral(outcome))
            .orderBy(ORDER.stream().map(each -> column(page, each).desc()).toList()));
  }

  /**
   * A history entry needs a lease generation, which is in the job's dispatch row, and a finished
   * job has no such row. The entry always gets 0 instead. That is harmless, because the history
   * uses the number only to order entries that have the same time.
   */
  private static Statement delete() {
    CommonTableExpression<?> deleted =
        name("deleted")
            .as(
                deleteFrom(CONFLICT)
                    .using(SELECTED.table())
                    .where(isSelected())
                    .returning(
                        CONFLICT.WORK_ID, CONFLICT.KIND, inline(0).as(DISPATCH.LEASE_GENERATION)));
    Field<String> kind = column(deleted, CONFLICT.KIND);
    return Statement.ofRows(
        with(deleted, CommandSql.insertHistory(deleted, kind)).select(kind).from(deleted));
  }

  static WorkConflict read(WorkView job, Row row, StoreCipher cipher) {
    WorkConflict.Kind kind = Enums.of(WorkConflict.Kind.class, row.get(CONFLICT.KIND));
    Place place = Place.ofResult(ScopeKey.of(job.scope()), job.contract(), job.providerKey());
    byte[] amount = kind == WorkConflict.Kind.AMOUNT_DIFFERS ? row.get(OUTCOME.AMOUNT) : null;
    return new Views.WorkConflict(
        job,
        row.get(CONFLICT.ENTRY),
        kind,
        StoreConflicts.isResolutionRequired(job.state(), job.effect()),
        row.get(OPEN_CONFLICT.OPENED_AT),
        row.get(OUTCOME.SOURCE),
        Optional.ofNullable(row.get(OUTCOME.REFERENCE)),
        Optional.ofNullable(row.get(OUTCOME.RESULT)).map(bytes -> cipher.display(place, bytes)),
        ReportedAmount.open(cipher, Place.ofLabel(place.scopeKey(), job.workId()), amount),
        kind == WorkConflict.Kind.AMOUNT_DIFFERS
            && StoredFact.RETURNED_AMOUNT.equals(row.get(OUTCOME_CODE)));
  }
}
