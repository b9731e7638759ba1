package dev.handofffence.internal.operations.schedule;

import static dev.handofffence.generated.Tables.ALL_LABELS;
import static dev.handofffence.generated.Tables.ALL_SCHEDULES;
import static dev.handofffence.internal.operations.schedule.ScheduleAdminSql.NAME;
import static dev.handofffence.internal.operations.schedule.ScheduleAdminSql.STATUS;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.store.ScopedSql.ROW_LIMIT;
import static dev.handofffence.internal.store.ScopedSql.SCOPE_ID;
import static dev.handofffence.internal.store.ScopedSql.SCOPE_KEY;
import static org.jooq.impl.DSL.condition;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.sql.Statement;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** Finds schedules for operators. */
final class ScheduleSearchSql {

  /** The stored forms of a label's value. There are two while the store is being encrypted. */
  static final Param<String> LABEL = param("label", SQLDataType.CLOB);

  static final Param<String> PLAIN_LABEL = param("plain_label", SQLDataType.CLOB);

  /** The name of a status, or empty for any. */
  static final Param<String> WANTED_STATUS = param("wanted_status", SQLDataType.CLOB);

  static final Param<Integer> OFFSET = param("skipped_rows", SQLDataType.INTEGER);

  static final Statement LIST = list();

  static final Statement FIND =
      Statement.ofRows(
          select(ALL_SCHEDULES.fields())
              .select(STATUS)
              .from(ALL_SCHEDULES)
              .where(ALL_SCHEDULES.SCOPE_KEY.eq(SCOPE_KEY))
              .and(ALL_SCHEDULES.SCOPE_ID.eq(SCOPE_ID))
              .and(ALL_SCHEDULES.NAME.eq(NAME)));

  private ScheduleSearchSql() {}

  private static Statement list() {
    Condition hasLabel =
        ALL_SCHEDULES.LAST_WORK_ID.in(
            select(ALL_LABELS.WORK_ID)
                .from(ALL_LABELS)
                .where(ALL_LABELS.VALUE.in(LABEL, PLAIN_LABEL)));
    Table<?> found =
        select(ALL_SCHEDULES.fields())
            .select(STATUS)
            .from(ALL_SCHEDULES)
            .where(NAME.in(ALL_SCHEDULES.SCOPE_ID, ALL_SCHEDULES.CONTRACT_NAME))
            .or(condition("pg_catalog.strpos({0}, {1}) > 0", ALL_SCHEDULES.NAME, NAME))
            .or(hasLabel)
            .asTable("found");
    Field<String> name = column(found, ALL_SCHEDULES.NAME);
    return Statement.ofRows(
        select(found.fields())
            .from(found)
            .where(WANTED_STATUS.in(inline(""), column(found, STATUS)))
            .orderBy(
                field(name.ne(NAME)),
                column(found, ALL_SCHEDULES.NEXT_AT),
                column(found, ALL_SCHEDULES.SCOPE_ID),
                name)
            .limit(ROW_LIMIT)
            .offset(OFFSET));
  }
}
