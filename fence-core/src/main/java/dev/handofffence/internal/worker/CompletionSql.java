package dev.handofffence.internal.worker;

import static dev.handofffence.generated.Tables.COMPLETION_EVENT;
import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DUE_COMPLETION_EVENT;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.sql.Columns.column;
import static org.jooq.impl.DSL.any;
import static org.jooq.impl.DSL.concat;
import static org.jooq.impl.DSL.deleteFrom;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.least;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectOne;
import static org.jooq.impl.DSL.update;

import dev.handofffence.internal.sql.JooqCompat;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.LookupSql;
import dev.handofffence.internal.store.StoreSql;
import java.time.Instant;
import java.util.UUID;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** SQL for completion events. */
final class CompletionSql {

  static final Param<Long> SCOPE_KEY = param("scope_key", SQLDataType.BIGINT);
  static final Param<UUID> WORK_ID = param("work_id", SQLDataType.UUID);
  static final Param<Integer> REVISION = param("revision", SQLDataType.INTEGER);
  static final Param<String> CODE = param("code", SQLDataType.VARCHAR);
  static final Param<Integer> LIMIT = param("limit", SQLDataType.INTEGER);
  static final Param<String[]> CONTRACTS = param("contracts", SQLDataType.VARCHAR.array());

  /** Caps the exponent of the retry delay, which is at most 15 minutes. */
  private static final int MAX_DOUBLINGS = 10;

  static final Statement DUE = find();

  static final Statement DELETE =
      Statement.ofRows(
          deleteFrom(COMPLETION_EVENT)
              .where(COMPLETION_EVENT.SCOPE_KEY.eq(SCOPE_KEY))
              .and(
                  COMPLETION_EVENT.WORK_ID.in(
                      select(WORK.WORK_ID)
                          .from(WORK)
                          .where(WORK.SCOPE_KEY.eq(SCOPE_KEY))
                          .and(WORK.WORK_ID.eq(WORK_ID))
                          .forNoKeyUpdate()
                          .skipLocked()))
              .and(COMPLETION_EVENT.REVISION.le(REVISION))
              .returning(COMPLETION_EVENT.WORK_ID));

  static final Statement READ_WORK =
      Statement.ofRows(
          LookupSql.of(
              WORK.SCOPE_KEY
                  .eq(SCOPE_KEY)
                  .and(WORK.WORK_ID.eq(WORK_ID))
                  // A later event supersedes this one.
                  .and(
                      JooqCompat.notExists(
                          selectOne()
                              .from(COMPLETION_EVENT)
                              .where(COMPLETION_EVENT.SCOPE_KEY.eq(SCOPE_KEY))
                              .and(COMPLETION_EVENT.WORK_ID.eq(WORK_ID))
                              .and(COMPLETION_EVENT.REVISION.gt(REVISION))))));

  /** Finds due events of the given contracts in all scopes. Requires the dispatcher role. */
  static final Script FIND = Script.of(DUE);

  /**
   * Deletes an event and the job's earlier events, and reads the job. The lock on the job prevents
   * concurrent and out-of-order callbacks.
   */
  static final Script CLAIM =
      Script.of(
          Statement.of(
              select(StoreSql.EPOCH_LOCK, StoreSql.setScope(SCOPE_KEY), StoreSql.LIMIT_IDLE_TIME)),
          StoreSql.READ,
          DELETE,
          READ_WORK);

  /** Reschedules an event after its callback failed. */
  static final Script POSTPONE =
      Script.of(
          Statement.of(select(StoreSql.setScope(SCOPE_KEY))),
          Statement.of(
              update(COMPLETION_EVENT)
                  .set(COMPLETION_EVENT.ATTEMPTS, COMPLETION_EVENT.ATTEMPTS.plus(inline(1)))
                  .set(COMPLETION_EVENT.DUE_AT, nextTry())
                  .set(COMPLETION_EVENT.CODE, CODE)
                  .where(matchesEvent())));

  private CompletionSql() {}

  private static Statement find() {
    Table<?> due =
        select(
                DUE_COMPLETION_EVENT.SCOPE_KEY,
                DUE_COMPLETION_EVENT.WORK_ID,
                DUE_COMPLETION_EVENT.REVISION,
                DUE_COMPLETION_EVENT.CONTRACT_KEY,
                DUE_COMPLETION_EVENT.DUE_AT)
            .from(DUE_COMPLETION_EVENT)
            .where(DUE_COMPLETION_EVENT.CONTRACT_KEY.eq(CONTRACT.CONTRACT_KEY))
            .and(
                DUE_COMPLETION_EVENT.DUE_AT.le(
                    SessionSettings.function("now", SQLDataType.INSTANT)))
            .orderBy(DUE_COMPLETION_EVENT.DUE_AT)
            .limit(LIMIT)
            .asTable("due");
    return Statement.ofRows(
        select(
                column(due, DUE_COMPLETION_EVENT.SCOPE_KEY),
                column(due, DUE_COMPLETION_EVENT.WORK_ID),
                column(due, DUE_COMPLETION_EVENT.REVISION),
                column(due, DUE_COMPLETION_EVENT.CONTRACT_KEY))
            .from(CONTRACT, lateral(due))
            .where(concat(CONTRACT.NAME, inline("/"), CONTRACT.VERSION).eq(any(CONTRACTS)))
            .orderBy(column(due, DUE_COMPLETION_EVENT.DUE_AT))
            .limit(LIMIT));
  }

  private static Condition matchesEvent() {
    return COMPLETION_EVENT
        .SCOPE_KEY
        .eq(SCOPE_KEY)
        .and(COMPLETION_EVENT.WORK_ID.eq(WORK_ID))
        .and(COMPLETION_EVENT.REVISION.eq(REVISION));
  }

  private static Field<Instant> nextTry() {
    return field(
        "{0} + least(power(2, {1}), 900) * interval '1 second'",
        SQLDataType.INSTANT,
        SessionSettings.clock(),
        least(COMPLETION_EVENT.ATTEMPTS, inline(MAX_DOUBLINGS)));
  }
}
