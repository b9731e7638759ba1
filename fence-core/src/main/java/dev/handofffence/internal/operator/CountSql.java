package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.sql.Columns.column;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.count;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.min;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.when;

import dev.handofffence.WorkState;
import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.enums.SuspendReason;
import dev.handofffence.internal.sql.Columns;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.operator.WorkCount;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Record4;
import org.jooq.Select;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** Counts the jobs that have not succeeded in a batch of scopes. */
final class CountSql {

  private static final Field<String> STATE = Columns.named("state", SQLDataType.CLOB);
  private static final Field<String> CODE = Columns.named("code", SQLDataType.CLOB);
  private static final Field<Long> NUMBER = count().cast(SQLDataType.BIGINT).as("number");
  private static final Field<Instant> SINCE = Columns.named("since", SQLDataType.INSTANT);
  private static final Field<Duration> AGE =
      field(
              "({0} - {1})",
              CONTRACT.LEASE_DURATION.getDataType(), SessionSettings.clock(), min(SINCE))
          .as("age");

  static final Statement COUNTS = counts();

  static final Script COUNT = Script.of(SearchSql.PREAMBLE, COUNTS);

  private CountSql() {}

  private static Statement counts() {
    Table<?> jobs = unfinished().unionAll(withoutEffect()).asTable("jobs");
    return Statement.ofRows(
        select(CONTRACT.NAME, STATE, CODE, NUMBER, AGE)
            .from(SearchSql.GIVEN_SCOPES, lateral(jobs))
            .join(CONTRACT)
            .on(CONTRACT.CONTRACT_KEY.eq(column(jobs, CONTRACT.CONTRACT_KEY)))
            .groupBy(CONTRACT.NAME, STATE, CODE));
  }

  private static Select<Record4<Long, String, String, Instant>> unfinished() {
    Condition isSuspended = DISPATCH.STATE.eq(inline(DispatchState.suspended));
    Condition isOld = DISPATCH.EPOCH_NO.lt(CommandPreambleSql.ACTIVE_EPOCH);
    Condition isPending =
        DISPATCH
            .REASON
            .eq(inline(SuspendReason.awaiting_outcome))
            .and(DISPATCH.DUE_AT.gt(SessionSettings.clock()));
    Field<String> lastCode =
        field(
            select(PERMIT.CODE)
                .from(PERMIT)
                .where(PERMIT.SCOPE_KEY.eq(DISPATCH.SCOPE_KEY))
                .and(PERMIT.WORK_ID.eq(DISPATCH.WORK_ID))
                .and(PERMIT.CODE.isNotNull())
                .orderBy(PERMIT.LEASE_GENERATION.desc())
                .limit(inline(1)));
    return select(
            DISPATCH.CONTRACT_KEY,
            when(isOld, inline("suspended"))
                .when(isPending, inline("pending"))
                .otherwise(DISPATCH.STATE.cast(SQLDataType.CLOB))
                .as(STATE),
            when(isSuspended, DISPATCH.REASON.cast(SQLDataType.CLOB))
                .when(isOld, inline("epoch_changed"))
                .when(DISPATCH.ATTEMPT.gt(inline(0)), lastCode)
                .as(CODE),
            coalesce(DISPATCH.LEASED_AT, DISPATCH.DUE_AT).as(SINCE))
        .from(DISPATCH)
        .where(DISPATCH.SCOPE_KEY.eq(SearchSql.GIVEN));
  }

  private static Select<Record4<Long, String, String, Instant>> withoutEffect() {
    return select(
            WORK.CONTRACT_KEY, WORK.FINAL_STATE.cast(SQLDataType.CLOB), WORK.CODE, WORK.FINISHED_AT)
        .from(WORK)
        .where(WORK.SCOPE_KEY.eq(SearchSql.GIVEN))
        .and(WORK.FINAL_STATE.isNotNull())
        .and(WORK.PAYLOAD.isNotNull());
  }

  static WorkCount read(Row row) {
    Duration age = row.get(AGE);
    return new WorkCount(
        row.get(CONTRACT.NAME),
        WorkState.valueOf(row.get(STATE).toUpperCase(Locale.ROOT)),
        Optional.ofNullable(row.get(CODE)),
        row.get(NUMBER),
        age.isNegative() ? Duration.ZERO : age);
  }
}
