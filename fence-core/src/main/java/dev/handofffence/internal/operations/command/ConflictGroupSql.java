package dev.handofffence.internal.operations.command;

import static dev.handofffence.generated.Tables.ALL_PROVIDER_KEYS;
import static dev.handofffence.generated.Tables.OPEN_CONFLICT;
import static dev.handofffence.generated.Tables.OPEN_FOREIGN_OPERATION;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.named;
import static dev.handofffence.internal.store.ScopedSql.ROW_COUNT;
import static dev.handofffence.internal.store.ScopedSql.ROW_LIMIT;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectOne;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.enums.FactKind;
import dev.handofffence.internal.operations.view.Views;
import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.sql.Conditions;
import dev.handofffence.internal.sql.Enums;
import dev.handofffence.internal.sql.PlannerSql;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.ScopedSql;
import dev.handofffence.operator.WorkConflict;
import dev.handofffence.operator.WorkView;
import dev.handofffence.tools.ConflictGroups;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** Counts and lists the open conflicts by group. */
final class ConflictGroupSql {

  static final Param<String> GROUP = param("conflict_group", SQLDataType.CLOB);
  static final Param<Instant> UNTIL = param("until_time", SQLDataType.INSTANT);
  static final Param<Integer> OFFSET = param("skipped_rows", SQLDataType.INTEGER);

  static final Field<String> ID = named("group_id", SQLDataType.CLOB);
  private static final Field<String> CONTRACTS = named("contracts", SQLDataType.CLOB);
  private static final Field<String> KIND = named("kind", SQLDataType.CLOB);

  private static final Field<String> CONTRACT =
      field(
          select(ALL_PROVIDER_KEYS.CONTRACT_NAME)
              .from(ALL_PROVIDER_KEYS)
              .where(
                  ScopedSql.isJob(
                      ALL_PROVIDER_KEYS, OPEN_CONFLICT.SCOPE_KEY, OPEN_CONFLICT.JOB_ID)));

  private static final Field<String> GROUP_OF_CONFLICT = id(CONTRACT, OPEN_CONFLICT.KIND);

  private static final Field<String> GROUP_OF_OPERATION =
      id(
          OPEN_FOREIGN_OPERATION.CONTRACTS,
          OPEN_FOREIGN_OPERATION.SOURCE,
          when(OPEN_FOREIGN_OPERATION.PROVIDER_KEY.isNotNull(), inline("keyed")),
          when(
              OPEN_FOREIGN_OPERATION.KIND.in(inline(FactKind.rejected), inline(FactKind.reversed)),
              inline("rejected")));

  /** The columns that {@link ForeignOperationSql#read} needs. */
  static final List<Field<?>> OPERATION_COLUMNS =
      Stream.<Field<?>>concat(
              Stream.of(OPEN_FOREIGN_OPERATION.fields()), Stream.of(GROUP_OF_OPERATION.as(ID)))
          .toList();

  static final Statement COUNT = count();

  private static final Table<?> PAGE =
      select(OPEN_CONFLICT.fields())
          .from(OPEN_CONFLICT)
          .where(OPEN_CONFLICT.OPENED_AT.le(UNTIL))
          // Rules out the other kinds before their jobs are read.
          .and("pg_catalog.strpos({0}, {1}) > 0", GROUP, OPEN_CONFLICT.KIND)
          .and(GROUP_OF_CONFLICT.eq(GROUP))
          .orderBy(ConflictSql.ORDER.stream().map(Field::desc).toList())
          .limit(ROW_LIMIT)
          .offset(OFFSET)
          .asTable("newest");

  /** Looks up the job of each conflict, so it must follow {@link PlannerSql#USE_INDEXES}. */
  static final Statement USE_SCOPES = ConflictSql.setVisibleScopes(PAGE);

  /** Must follow {@link #USE_SCOPES}. */
  static final Statement CONFLICTS = ConflictSql.conflicts(PAGE);

  static final Statement OPERATIONS =
      Statement.ofRows(
          select(OPERATION_COLUMNS)
              .from(OPEN_FOREIGN_OPERATION)
              .where(OPEN_FOREIGN_OPERATION.RECORDED_AT.le(UNTIL))
              .and(GROUP_OF_OPERATION.eq(GROUP))
              .orderBy(OPEN_FOREIGN_OPERATION.RECORDED_AT.desc(), OPEN_FOREIGN_OPERATION.ID.desc())
              .limit(ROW_LIMIT)
              .offset(OFFSET));

  private static final ArrayColumn<WorkView, Long> SCOPE_KEYS =
      ArrayColumn.of("job", "scope_key", SQLDataType.BIGINT, job -> ScopeKey.of(job.scope()));
  private static final ArrayColumn<WorkView, UUID> WORK_IDS =
      ArrayColumn.of("job", "work_id", SQLDataType.UUID, WorkView::workId);
  static final ArrayTable<WorkView> JOBS = new ArrayTable<>(List.of(SCOPE_KEYS, WORK_IDS));

  /** Returns the IDs of the {@link #JOBS} that have an open conflict. */
  static final Statement JOBS_IN_CONFLICT = jobsInConflict();

  private ConflictGroupSql() {}

  /** Joins the parts that are not null. */
  private static Field<String> id(Field<?>... parts) {
    Field<?>[] arguments =
        Stream.concat(Stream.of(inline("/")), Stream.of(parts)).toArray(Field<?>[]::new);
    return SessionSettings.function("concat_ws", SQLDataType.CLOB, arguments);
  }

  private static Statement count() {
    Table<?> open =
        select(GROUP_OF_CONFLICT.as(ID), CONTRACT.as(CONTRACTS), OPEN_CONFLICT.KIND.as(KIND))
            .from(OPEN_CONFLICT)
            .unionAll(
                select(GROUP_OF_OPERATION, OPEN_FOREIGN_OPERATION.CONTRACTS, inline(""))
                    .from(OPEN_FOREIGN_OPERATION))
            .asTable("unacknowledged");
    List<Field<String>> group =
        List.of(column(open, ID), column(open, CONTRACTS), column(open, KIND));
    return Statement.ofRows(
        select(group).select(ROW_COUNT).from(open).groupBy(group).orderBy(ROW_COUNT, group.get(0)));
  }

  private static Statement jobsInConflict() {
    Table<?> conflict =
        select(OPEN_CONFLICT.JOB_ID)
            .from(OPEN_CONFLICT)
            .where(ConflictSql.isOfJob(SCOPE_KEYS.field(), WORK_IDS.field()))
            .limit(inline(1))
            .asTable("found");
    return Statement.ofRows(
        select(conflict.fields())
            .from(JOBS.table(), lateral(conflict))
            // Most stores have no open conflict, which saves the lookup for each job.
            .where(Conditions.findsRow(selectOne().from(OPEN_CONFLICT))));
  }

  static ConflictGroups.Group group(Row row) {
    return new Views.ConflictGroup(
        row.get(ID),
        List.of(row.get(CONTRACTS).split(",", -1)),
        Optional.of(row.get(KIND))
            .filter(kind -> !kind.isEmpty())
            .map(kind -> Enums.of(WorkConflict.Kind.class, kind)),
        row.get(ROW_COUNT));
  }
}
