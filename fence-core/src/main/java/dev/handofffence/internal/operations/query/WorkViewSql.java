package dev.handofffence.internal.operations.query;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.FAILING_CALL;
import static dev.handofffence.generated.Tables.OUTCOME;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.generated.Tables.WORKER;
import static dev.handofffence.generated.Tables.WORK_STATE;
import static dev.handofffence.internal.sql.Conditions.findsRow;
import static dev.handofffence.internal.sql.Conditions.isTrue;
import static dev.handofffence.internal.store.ScopedSql.BATCH_SCOPES;
import static dev.handofffence.internal.store.ScopedSql.BATCH_SCOPE_KEY;
import static dev.handofffence.internal.store.ScopedSql.BATCH_SCOPE_KEYS;
import static dev.handofffence.internal.store.ScopedSql.isJob;
import static dev.handofffence.internal.store.ScopedSql.isSameJob;
import static org.jooq.impl.DSL.array;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.nullif;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectOne;
import static org.jooq.impl.DSL.when;

import dev.handofffence.Effect;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkState;
import dev.handofffence.generated.enums.FactKind;
import dev.handofffence.generated.enums.LookupResult;
import dev.handofffence.internal.lifecycle.Answer;
import dev.handofffence.internal.operations.view.Views;
import dev.handofffence.internal.sql.Enums;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.store.FindJobSql;
import dev.handofffence.internal.store.ScopedSql;
import dev.handofffence.internal.store.WorkReader;
import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.LookupView;
import dev.handofffence.operator.SuspendReason;
import dev.handofffence.operator.WorkView;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Record;
import org.jooq.Record1;
import org.jooq.Select;
import org.jooq.SelectConditionStep;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;
import org.jspecify.annotations.Nullable;

/** Selects and decodes the columns of a {@link WorkView}. */
public final class WorkViewSql {

  /** The start time of the current statement, from which the views also derive a job's status. */
  private static final Field<Instant> STATEMENT_TIME =
      SessionSettings.function("statement_timestamp", SQLDataType.INSTANT);

  /**
   * When the job finished or was suspended. A suspended job stores the time of its suspension in
   * {@code due_at}. For any other job, this is when its latest permit last changed, or the enqueue
   * time if it has no permit.
   */
  static final Field<Instant> CHANGED_AT =
      coalesce(
              WORK_STATE.FINISHED_AT,
              when(WORK_STATE.STATE.eq(inline("suspended")), WORK_STATE.DUE_AT),
              fromLatestPermit(coalesce(PERMIT.RESOLVED_AT, PERMIT.ENDED_AT, PERMIT.GRANTED_AT)),
              WORK_STATE.ENQUEUED_AT)
          .as("changed_at");

  /**
   * The number of the last attempt of an unfinished job. The job's own count can be lower, because
   * an attempt that does not count toward the retry policy is subtracted again. Null for a job that
   * has never been claimed, and for a finished job, which has no lease generation.
   */
  private static final Field<Integer> LAST_ATTEMPT =
      when(WORK_STATE.LEASE_GENERATION.gt(inline(0)), fromLatestPermit(PERMIT.ATTEMPT))
          .as("last_attempt");

  private static final Field<Boolean> IS_REVERSED =
      when(
              WORK_STATE.FINISHED_AT.isNotNull().and(WORK_STATE.EFFECT.eq(inline("no"))),
              field(hasReversal()))
          .otherwise(inline(false))
          .as("is_reversed");

  /** The provider safety of the last attempt, or else the one with which the job was enqueued. */
  private static final Field<dev.handofffence.generated.enums.ProviderSafety> PROVIDER_SAFETY =
      coalesce(WORK_STATE.DECLARED_SAFETY, CONTRACT.PROVIDER_SAFETY).as(CONTRACT.PROVIDER_SAFETY);

  private static final Field<Boolean> IS_DUE =
      field(WORK_STATE.DUE_AT.le(STATEMENT_TIME)).as("is_due");

  private static final Field<String> BLOCKED_BY =
      when(WORK_STATE.BLOCKED, keyOfBlockingJob()).as("blocked_by");

  /**
   * Whether the job's callback or reconciler is failing. Only a suspended or pending job is
   * reconciled, and only such a job has a value in {@code reason}, so the second subquery is
   * skipped for other jobs.
   */
  private static final Field<Boolean> HAS_FAILING_CALL =
      field(isFailing("callback").or(WORK_STATE.REASON.isNotNull().and(isFailing("reconciler"))))
          .as("has_failing_call");

  private static final Field<String> AWAITED_WORKER = awaitedWorker().as("awaited_worker");

  /** Without IS TRUE, the subquery would also run for each job that was never looked up. */
  private static final Field<String> LOOKUP_RESULT =
      when(
              isTrue(WORK_STATE.LOOKUP_RESULT.eq(inline(LookupResult.not_found)))
                  .and(
                      field(
                          select(DISPATCH.LOOKUP_RULED_OUT)
                              .from(DISPATCH)
                              .where(isSameJob(DISPATCH, WORK_STATE)))),
              inline(Enums.text(LookupView.Result.RULED_OUT)))
          .otherwise(WORK_STATE.LOOKUP_RESULT.cast(SQLDataType.CLOB))
          .as("last_lookup");

  static final List<Field<?>> COLUMNS =
      List.of(
          WORK_STATE.WORK_ID,
          WORK_STATE.PROVIDER_KEY,
          SCOPE.SCOPE_ID,
          WORK_STATE.IDEMPOTENCY_KEY,
          WORK_STATE.PURGED,
          WORK_STATE.HAS_DESCRIPTION,
          CONTRACT.NAME,
          CONTRACT.VERSION,
          PROVIDER_SAFETY,
          CONTRACT.RESULT_FORMAT,
          CONTRACT.MAX_ATTEMPTS,
          WORK_STATE.STATE,
          WORK_STATE.STATUS,
          WORK_STATE.NEEDS_ATTENTION,
          WORK_STATE.NEXT_LOOKUP_AT,
          WORK_STATE.LOOKED_UP_AT,
          LOOKUP_RESULT,
          IS_DUE,
          WORK_STATE.ORDERING_KEY,
          BLOCKED_BY,
          WORK_STATE.REASON,
          AWAITED_WORKER,
          WORK_STATE.EFFECT,
          WORK_STATE.CODE,
          WORK_STATE.ATTEMPT_CODE,
          WORK_STATE.REVISION,
          WORK_STATE.ATTEMPT,
          LAST_ATTEMPT,
          WORK_STATE.AMBIGUOUS,
          WORK_STATE.IS_CURRENT,
          WORK_STATE.REJECTED,
          IS_REVERSED,
          WORK_STATE.ENQUEUED_AT,
          CHANGED_AT,
          WORK_STATE.DUE_AT,
          WORK_STATE.NOT_BEFORE,
          WORK_STATE.REPEAT_UNTIL,
          WORK_STATE.LEASE_EXPIRES_AT,
          WORK_STATE.DEADLINE_AT,
          WORK_STATE.CANCEL_REQUESTED_AT,
          HAS_FAILING_CALL,
          FindJobSql.HAS_PENDING_FAILOVER);

  private static final Table<?> JOBS =
      WORK_STATE.join(CONTRACT).on(CONTRACT.CONTRACT_KEY.eq(WORK_STATE.CONTRACT_KEY));

  private WorkViewSql() {}

  /** Selects the {@link #COLUMNS} of one job, followed by any extra columns. */
  public static SelectConditionStep<Record> selectJob(
      Field<Long> scopeKey, Field<UUID> workId, Field<?>... extraColumns) {
    return select(COLUMNS)
        .select(extraColumns)
        .from(JOBS)
        .join(SCOPE)
        .on(SCOPE.SCOPE_KEY.eq(WORK_STATE.SCOPE_KEY))
        .where(isJob(WORK_STATE, scopeKey, workId));
  }

  /**
   * Like {@link #selectJob}, for a job in one of the {@link ScopedSql#BATCH_SCOPES}. Their names
   * are read once for the whole query, instead of once for each job.
   */
  static SelectConditionStep<Record> selectJobInBatch(Field<Long> scopeKey, Field<UUID> workId) {
    Field<String> name =
        field(select(SCOPE.SCOPE_ID).from(SCOPE).where(SCOPE.SCOPE_KEY.eq(BATCH_SCOPE_KEY)));
    Field<String> scopeId =
        field(
                "({0})[pg_catalog.array_position({1}, {2})]",
                SCOPE.SCOPE_ID.getDataType(),
                array(select(name).from(BATCH_SCOPES)),
                BATCH_SCOPE_KEYS,
                scopeKey)
            .as(SCOPE.SCOPE_ID);
    return select(
            COLUMNS.stream().map(each -> each.equals(SCOPE.SCOPE_ID) ? scopeId : each).toList())
        .from(JOBS)
        .where(isJob(WORK_STATE, scopeKey, workId));
  }

  /**
   * Converts rows that have the {@link #COLUMNS}, in order. A row has the effect that was stored at
   * the job's last change, which a later failover or an unmatched fact can make outdated. If that
   * may have happened, the effect is derived again.
   */
  public static List<WorkView> views(OperatorContext context, List<Row> rows) {
    Map<UUID, Answer> answers = context.answers(rows);
    return rows.stream().map(row -> view(row, answers.get(row.get(WORK_STATE.WORK_ID)))).toList();
  }

  /**
   * Converts one row.
   *
   * @param answer the effect and related values that replace those of the row; null to keep them
   */
  static WorkView view(Row row, @Nullable Answer answer) {
    WorkState state = WorkReader.state(row.get(WORK_STATE.STATE));
    // Two columns have a second meaning, which the view must not show. For a suspended job, due_at
    // is the time of the suspension. A pending job has a reason too, although it is not suspended.
    boolean hasDueTime =
        state == WorkState.READY || state == WorkState.LEASED || state == WorkState.PENDING;
    return new WorkSnapshot(
        row.get(WORK_STATE.WORK_ID),
        row.get(WORK_STATE.PROVIDER_KEY),
        row.get(SCOPE.SCOPE_ID),
        row.get(WORK_STATE.IDEMPOTENCY_KEY),
        row.get(WORK_STATE.PURGED),
        row.get(WORK_STATE.HAS_DESCRIPTION),
        row.get(CONTRACT.NAME),
        Integer.parseInt(row.get(CONTRACT.VERSION)),
        Enums.of(ProviderSafety.class, row.get(PROVIDER_SAFETY)),
        row.get(CONTRACT.RESULT_FORMAT),
        state,
        Enums.of(DisplayStatus.class, row.get(WORK_STATE.STATUS)),
        row.get(WORK_STATE.NEEDS_ATTENTION),
        Optional.ofNullable(row.get(WORK_STATE.NEXT_LOOKUP_AT)),
        Optional.ofNullable(row.get(LOOKUP_RESULT))
            .map(result -> Enums.of(LookupView.Result.class, result))
            .map(result -> new Views.LookupView(row.get(WORK_STATE.LOOKED_UP_AT), result)),
        state == WorkState.READY && row.get(IS_DUE),
        Optional.ofNullable(row.get(WORK_STATE.ORDERING_KEY)),
        Optional.ofNullable(row.get(BLOCKED_BY)),
        Optional.ofNullable(row.get(WORK_STATE.REASON))
            .filter(reason -> state == WorkState.SUSPENDED)
            .map(reason -> Enums.of(SuspendReason.class, reason)),
        Optional.ofNullable(row.get(AWAITED_WORKER)),
        answer == null ? Enums.of(Effect.class, row.get(WORK_STATE.EFFECT)) : answer.effect(),
        Optional.ofNullable(row.get(WORK_STATE.CODE)),
        Optional.ofNullable(row.get(WORK_STATE.ATTEMPT_CODE)),
        row.get(WORK_STATE.REVISION),
        row.get(WORK_STATE.ATTEMPT),
        Math.max(row.get(WORK_STATE.ATTEMPT), Objects.requireNonNullElse(row.get(LAST_ATTEMPT), 0)),
        row.get(CONTRACT.MAX_ATTEMPTS),
        answer == null ? row.get(WORK_STATE.AMBIGUOUS) : answer.isAmbiguous(),
        row.get(WORK_STATE.REJECTED),
        row.get(IS_REVERSED),
        row.get(WORK_STATE.ENQUEUED_AT),
        row.get(CHANGED_AT),
        Optional.ofNullable(row.get(WORK_STATE.DUE_AT)).filter(due -> hasDueTime),
        Optional.ofNullable(row.get(WORK_STATE.NOT_BEFORE)),
        Optional.ofNullable(
            answer == null ? row.get(WORK_STATE.REPEAT_UNTIL) : answer.repeatUntil()),
        Optional.ofNullable(row.get(WORK_STATE.LEASE_EXPIRES_AT)),
        Optional.ofNullable(row.get(WORK_STATE.DEADLINE_AT)),
        Optional.ofNullable(row.get(WORK_STATE.CANCEL_REQUESTED_AT)),
        row.get(HAS_FAILING_CALL));
  }

  /**
   * Selects the IDs of the unfinished jobs with an ordering key, in the order in which they run.
   */
  static Select<Record1<UUID>> inOrder(
      Field<Long> scopeKey, Field<String> orderingKey, Field<Integer> limit) {
    return select(DISPATCH.WORK_ID)
        .from(DISPATCH)
        .where(DISPATCH.SCOPE_KEY.eq(scopeKey))
        .and(DISPATCH.ORDERING_KEY.eq(orderingKey))
        .orderBy(DISPATCH.ORDERING_POSITION)
        .limit(limit);
  }

  /**
   * Returns the key of the first unfinished job with the same ordering key. It is null if that is
   * the job itself, whose predecessor has finished but has not unblocked it yet.
   */
  private static Field<String> keyOfBlockingJob() {
    Field<UUID> first = field(inOrder(WORK_STATE.SCOPE_KEY, WORK_STATE.ORDERING_KEY, inline(1)));
    return field(
        select(WORK.IDEMPOTENCY_KEY)
            .from(WORK)
            .where(WORK.SCOPE_KEY.eq(WORK_STATE.SCOPE_KEY))
            .and(WORK.WORK_ID.eq(nullif(first, WORK_STATE.WORK_ID))));
  }

  /**
   * Returns the name of a worker that may still send a request of a suspended job, or the worker's
   * ID if its row is gone. Null if the job waits for no worker.
   */
  private static Field<String> awaitedWorker() {
    Field<String> name =
        field(
            select(WORKER.DISPLAY_NAME)
                .from(WORKER)
                .where(WORKER.WORKER_ID.eq(WORK_STATE.AWAITED_WORKER)));
    return when(
        WORK_STATE.STATE.eq(inline("suspended")),
        coalesce(name, WORK_STATE.AWAITED_WORKER.cast(SQLDataType.CLOB)));
  }

  private static <T> Field<T> fromLatestPermit(Field<T> column) {
    return select(column)
        .from(PERMIT)
        .where(isSameJob(PERMIT, WORK_STATE))
        .orderBy(PERMIT.LEASE_GENERATION.desc())
        .limit(inline(1))
        .asField();
  }

  private static Condition hasReversal() {
    return findsRow(
        selectOne()
            .from(OUTCOME)
            .where(isSameJob(OUTCOME, WORK_STATE))
            .and(OUTCOME.KIND.eq(inline(FactKind.reversed))));
  }

  private static Condition isFailing(String source) {
    return findsRow(
        selectOne()
            .from(FAILING_CALL)
            .where(isSameJob(FAILING_CALL, WORK_STATE))
            .and(FAILING_CALL.SOURCE.eq(inline(source))));
  }
}
