package dev.handofffence.internal.queue;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.STORE;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Conditions.inArray;
import static dev.handofffence.internal.sql.Conditions.isTrue;
import static dev.handofffence.internal.sql.SessionSettings.clock;
import static dev.handofffence.internal.sql.Times.plusMicros;
import static org.jooq.impl.DSL.any;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.greatest;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.noCondition;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectOne;
import static org.jooq.impl.DSL.with;

import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.Conditions;
import dev.handofffence.internal.sql.JooqCompat;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreSql;
import java.time.Instant;
import java.util.UUID;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.InsertSetStep;
import org.jooq.Param;
import org.jooq.ResultQuery;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** Inserts a {@code work} row and a {@code dispatch} row for each new, eligible job. */
final class InsertJobsSql {

  static final Param<Long[]> SCOPES = param("scopes", SQLDataType.BIGINT.array());
  static final Param<Long[]> CONTRACTS = param("contracts", SQLDataType.BIGINT.array());
  static final Param<Integer> REQUEST_COUNT = param("requests", SQLDataType.INTEGER);

  /** The IDs of the inserted jobs, or null if all jobs were inserted. */
  static final Field<UUID[]> INSERTED_IDS =
      field(
              "case when count(*) < {0} then coalesce(array_agg(work_id), '{}') end",
              SQLDataType.UUID.array(), REQUEST_COUNT)
          .as("inserted_ids");

  /** Returns {@link #INSERTED_IDS}. Scopes and contracts are read once per batch. */
  static final Statement BATCH = batch();

  /** Returns a row if the job was inserted. Avoids the fixed cost of a batch's arrays. */
  static final Statement SINGLE = single();

  private InsertJobsSql() {}

  /** Resolves a request column to a table column or a bind value. */
  private interface Request {
    <T> Field<T> get(ArrayColumn<NewWork, T> column);
  }

  private static Statement single() {
    Request request = ArrayColumn::scalar;
    Condition isEligible =
        JooqCompat.exists(
                selectOne()
                    .from(SCOPE)
                    .where(SCOPE.SCOPE_KEY.eq(RequestTable.SCOPE_KEY.scalar()))
                    .and(SCOPE.SCOPE_ID.eq(RequestTable.SCOPE_ID.scalar()))
                    .and(SCOPE.DISABLED_AT.isNull()))
            .andExists(
                selectOne()
                    .from(CONTRACT)
                    .where(CONTRACT.CONTRACT_KEY.eq(RequestTable.CONTRACT_KEY.scalar())))
            .and(isBeforeDeadline(request))
            .and(StoreSql.IS_USABLE);
    var inserted = insertWork(request, clock(), STORE, isEligible);
    return Statement.ofRows(
        insertDispatch(
            with(inserted).insertInto(DISPATCH),
            request,
            field(select(STORE.EPOCH_NO).from(STORE)),
            inserted,
            noCondition()));
  }

  private static Statement batch() {
    // Each row gets its own timestamp, because workers page through a partition by due time.
    var eligible =
        name("eligible")
            .asMaterialized(
                select(RequestTable.JOBS.columns().stream().map(ArrayColumn::field).toList())
                    .select(STORE.EPOCH_NO, clock().as(WORK.ENQUEUED_AT))
                    .from(STORE)
                    .crossJoin(RequestTable.JOBS.table())
                    .where(StoreSql.IS_USABLE)
                    .and(
                        inArray(
                            RequestTable.SCOPE_ID.field(), // the name, because keys can collide
                            select(SCOPE.SCOPE_ID)
                                .from(SCOPE)
                                .where(SCOPE.SCOPE_KEY.eq(any(SCOPES)))
                                .and(SCOPE.DISABLED_AT.isNull())))
                    .and(
                        inArray(
                            RequestTable.CONTRACT_KEY.field(),
                            select(CONTRACT.CONTRACT_KEY)
                                .from(CONTRACT)
                                .where(CONTRACT.CONTRACT_KEY.eq(any(CONTRACTS)))))
                    .and(isBeforeDeadline(ArrayColumn::field)));
    Request request =
        new Request() {
          @Override
          public <T> Field<T> get(ArrayColumn<NewWork, T> column) {
            return column(eligible, column.field());
          }
        };
    var inserted = insertWork(request, column(eligible, WORK.ENQUEUED_AT), eligible, noCondition());
    // IS TRUE forces a hashed subplan instead of a nested loop.
    Condition wasInserted =
        isTrue(
            request
                .get(RequestTable.WORK_ID)
                .in(select(column(inserted, WORK.WORK_ID)).from(inserted)));
    var dispatched =
        name("dispatched")
            .as(
                insertDispatch(
                    insertInto(DISPATCH),
                    request,
                    column(eligible, STORE.EPOCH_NO),
                    eligible,
                    wasInserted));
    return Statement.ofRows(
        with(eligible, inserted, dispatched).select(INSERTED_IDS).from(dispatched));
  }

  private static Condition isBeforeDeadline(Request request) {
    return Conditions.isNotTrue(request.get(RequestTable.DEADLINE).le(clock()));
  }

  private static CommonTableExpression<?> insertWork(
      Request request, Field<Instant> enqueuedAt, Table<?> source, Condition filter) {
    return name("inserted")
        .as(
            insertInto(WORK)
                .columns(
                    WORK.ENQUEUED_AT,
                    WORK.SCOPE_KEY,
                    WORK.CONTRACT_KEY,
                    WORK.WORK_ID,
                    WORK.PROVIDER_KEY,
                    WORK.FINGERPRINT,
                    WORK.CONTRACT_NAME,
                    WORK.IDEMPOTENCY_KEY,
                    WORK.PAYLOAD,
                    WORK.HEADERS)
                .select(
                    select(
                            enqueuedAt,
                            request.get(RequestTable.SCOPE_KEY),
                            request.get(RequestTable.CONTRACT_KEY),
                            request.get(RequestTable.WORK_ID),
                            request.get(RequestTable.PROVIDER_KEY),
                            request.get(RequestTable.FINGERPRINT),
                            request.get(RequestTable.CONTRACT_NAME),
                            request.get(RequestTable.IDEMPOTENCY_KEY),
                            request.get(RequestTable.PAYLOAD),
                            request.get(RequestTable.HEADERS).cast(WORK.HEADERS))
                        .from(source)
                        .where(filter))
                .onConflictDoNothing()
                .returning(WORK.WORK_ID, WORK.ENQUEUED_AT));
  }

  private static ResultQuery<?> insertDispatch(
      InsertSetStep<?> insert,
      Request request,
      Field<Integer> epoch,
      Table<?> source,
      Condition filter) {
    Field<Instant> enqueuedAt = column(source, WORK.ENQUEUED_AT);
    Field<Instant> notBefore =
        coalesce(
            request.get(RequestTable.RUN_AT),
            plusMicros(enqueuedAt, request.get(RequestTable.DELAY)));
    return insert
        .columns(
            DISPATCH.DUE_AT,
            DISPATCH.DEADLINE_AT,
            DISPATCH.NOT_BEFORE,
            DISPATCH.SCOPE_KEY,
            DISPATCH.CONTRACT_KEY,
            DISPATCH.EPOCH_NO,
            DISPATCH.RANK,
            DISPATCH.NOTIFY_ON_COMPLETION,
            DISPATCH.WORK_ID)
        .select(
            select(
                    greatest(enqueuedAt, notBefore),
                    request.get(RequestTable.DEADLINE),
                    notBefore,
                    request.get(RequestTable.SCOPE_KEY),
                    request.get(RequestTable.CONTRACT_KEY),
                    epoch,
                    coalesce(request.get(RequestTable.RANK), inline(RequestTable.DEFAULT_RANK))
                        .cast(SQLDataType.SMALLINT),
                    coalesce(request.get(RequestTable.NOTIFY_ON_COMPLETION), inline(false)),
                    column(source, WORK.WORK_ID))
                .from(source)
                .where(filter))
        .returningResult(DISPATCH.WORK_ID);
  }
}
