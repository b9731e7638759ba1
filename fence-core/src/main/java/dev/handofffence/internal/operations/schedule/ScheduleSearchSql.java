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
import static org.jooq.impl.DSL.noCondition;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.row;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.sql.Statement;
import java.util.List;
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

  /** The last schedule of the previous page. Both are empty for the first page. */
  static final Param<String> AFTER_NAME = param("after_name", SQLDataType.CLOB);

  static final Param<String> AFTER_SCOPE = param("after_scope", SQLDataType.CLOB);

  static final Statement BY_NEXT_RUN = list(/* isPaged= */ false);
  static final Statement PAGE = list(/* isPaged= */ true);

  static final Statement FIND =
      Statement.ofRows(
          select(ALL_SCHEDULES.fields())
              .select(STATUS)
              .from(ALL_SCHEDULES)
              .where(ALL_SCHEDULES.SCOPE_KEY.eq(SCOPE_KEY))
              .and(ALL_SCHEDULES.SCOPE_ID.eq(SCOPE_ID))
              .and(ALL_SCHEDULES.NAME.eq(NAME))
              .and(ALL_SCHEDULES.NAME.ge(inline("")))); // for schedule_current_name_key

  private ScheduleSearchSql() {}

  private static Statement list(boolean isPaged) {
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
    Field<String> scope = column(found, ALL_SCHEDULES.SCOPE_ID);
    Field<Boolean> isInexact = field(name.ne(NAME));
    Condition isOnLaterPage =
        AFTER_NAME
            .eq(inline(""))
            .or(
                row(isInexact, name, scope)
                    .gt(field(AFTER_NAME.ne(NAME)), AFTER_NAME, AFTER_SCOPE));
    List<Field<?>> order =
        isPaged
            ? List.of(isInexact, name, scope)
            : List.of(isInexact, column(found, ALL_SCHEDULES.NEXT_AT), scope, name);
    return Statement.ofRows(
        select(found.fields())
            .from(found)
            .where(WANTED_STATUS.in(inline(""), column(found, STATUS)))
            .and(isPaged ? isOnLaterPage : noCondition())
            .orderBy(order)
            .limit(ROW_LIMIT));
  }
}
