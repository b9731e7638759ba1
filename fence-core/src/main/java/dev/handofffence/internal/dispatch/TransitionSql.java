package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.generated.Tables.WORK_EVENT;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.named;
import static org.jooq.impl.DSL.deleteFrom;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.enums.SuspendReason;
import dev.handofffence.internal.sql.InsertSelect;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Select;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/**
 * Moves locked jobs to their next state after an attempt or an operator's decision. This class
 * builds a chain of common table expressions (CTEs) that evaluate {@link TransitionRulesSql} and
 * write the results. The caller embeds the chain in its own statement. The CTEs are:
 *
 * <pre>
 * input      supplied by the caller: the locked rows and the cause of the transition
 * facts      adds contract settings, OUTCOME_UNKNOWN, ATTEMPTS_USED
 * evaluated  adds AMBIGUOUS, RETRY_AT
 * decided    adds NEXT
 * updated    updates the dispatch rows of ready, pending and suspended jobs
 * deleted    deletes the dispatch rows of finished jobs
 * output     the union of updated and deleted; drives the writes to work, work_event and permit
 * </pre>
 *
 * <p>To add a rule, write it in {@link TransitionRulesSql}. If the rule needs another table column,
 * add that column to {@link #DISPATCH_COLUMNS} or {@link #CONTRACT_COLUMNS}. If several rules share
 * a computed value, add it to a CTE in the constructor. A rule can read the columns of all earlier
 * CTEs.
 */
public final class TransitionSql {

  /**
   * Input: the {@link #text} of the {@link Exit} or {@link Decision} that causes the transition.
   */
  public static final Field<String> EXIT = named("exit", SQLDataType.CLOB);

  /** Input: the code to record in the history. */
  public static final Field<String> CODE = named("code", SQLDataType.CLOB);

  /** Input: the encoded result of a success. */
  public static final Field<byte[]> RESULT = named("result", SQLDataType.BLOB);

  /** Input: the provider's ID of a pending operation. */
  public static final Field<String> REFERENCE = named("reference", SQLDataType.CLOB);

  /** Input: the time at which a pending operation times out. */
  public static final Field<Instant> PENDING_UNTIL = named("pending_until", SQLDataType.INSTANT);

  /** Input: identifies the row within a batch. It is copied to the output. */
  public static final Field<Long> ORDINALITY = named("ordinality", SQLDataType.BIGINT);

  /** Input: the database time, read after the last lock was acquired. */
  public static final Field<Instant> NOW = named("now", SQLDataType.INSTANT);

  /** Input: whether the scope is disabled. */
  public static final Field<Boolean> DISABLED = named("disabled", SQLDataType.BOOLEAN);

  /** Output: the next state or suspension reason; see {@link NextState#of}. */
  public static final Field<String> NEXT = named("next", SQLDataType.CLOB);

  /** Input: the dispatch columns that the rules read. */
  public static final List<Field<?>> DISPATCH_COLUMNS =
      List.of(
          DISPATCH.SCOPE_KEY,
          DISPATCH.WORK_ID,
          DISPATCH.CONTRACT_KEY,
          DISPATCH.EPOCH_NO,
          DISPATCH.LEASE_GENERATION,
          DISPATCH.STATE,
          DISPATCH.ATTEMPT,
          DISPATCH.PROBE,
          DISPATCH.LOST_LEASE_COUNT,
          DISPATCH.DECODE_FAILURE_COUNT,
          DISPATCH.DUE_AT,
          DISPATCH.RECONCILE_AT,
          DISPATCH.DEADLINE_AT,
          DISPATCH.LEASED_AT,
          DISPATCH.NOT_BEFORE,
          DISPATCH.RETRY_UNTIL,
          DISPATCH.REPEAT_UNTIL,
          DISPATCH.CANCEL_REQUESTED_AT,
          DISPATCH.HAS_OUTCOME,
          DISPATCH.CONFIRMED,
          DISPATCH.AMBIGUOUS,
          DISPATCH.LOST_ATTEMPT);

  private static final List<Field<?>> CONTRACT_COLUMNS =
      List.of(
          CONTRACT.PROVIDER_SAFETY,
          CONTRACT.MAX_ATTEMPTS,
          CONTRACT.RETRY_INITIAL,
          CONTRACT.RETRY_MAXIMUM,
          CONTRACT.RETRY_JITTER,
          CONTRACT.MAX_AGE,
          CONTRACT.IDEMPOTENCY_WINDOW,
          CONTRACT.ATTEMPT_TIMEOUT,
          CONTRACT.LEASE_DURATION,
          CONTRACT.ATTEMPT_OFFSETS);

  // Intermediate columns, each computed by the TransitionRulesSql method of the same name.
  static final Field<Boolean> OUTCOME_UNKNOWN = named("outcome_unknown", SQLDataType.BOOLEAN);
  static final Field<Integer> ATTEMPTS_USED = named("attempts_used", SQLDataType.INTEGER);
  static final Field<Boolean> AMBIGUOUS = named("next_ambiguous", SQLDataType.BOOLEAN);
  static final Field<Instant> RETRY_AT = named("retry_at", SQLDataType.INSTANT);

  // Values of NEXT. Any other value is a suspension reason. A pending job is stored as suspended,
  // with the reason awaiting_outcome.
  static final String READY = "ready";
  static final String SUCCEEDED = "succeeded";
  static final String FAILED = "failed";
  static final String CANCELED = "canceled";

  private final List<CommonTableExpression<?>> ctes;
  private final TransitionRowSql output;

  /**
   * Builds a transition. The caller must first lock the jobs' {@code work} rows and then their
   * dispatch rows. If an attempt has ended, the caller must also update its permit with the values
   * in {@link #output()}.
   *
   * @param input a materialized CTE with all columns that this class documents as "Input", plus
   *     {@code work.enqueued_at}
   */
  public TransitionSql(CommonTableExpression<?> input) {
    TransitionRowSql facts = facts(new TransitionRowSql(input));
    TransitionRowSql evaluated =
        facts.extend(
            "evaluated",
            field(TransitionRulesSql.ambiguous(facts)).as(AMBIGUOUS),
            TransitionRulesSql.retryAt(facts).as(RETRY_AT));
    TransitionRowSql decided =
        evaluated.extend("decided", TransitionRulesSql.next(evaluated).as(NEXT));
    CommonTableExpression<?> updated = updateDispatch(decided);
    CommonTableExpression<?> deleted = deleteDispatch(decided);
    Select<?> changed =
        select(updated.asterisk()).from(updated).unionAll(select(deleted.asterisk()).from(deleted));
    output = new TransitionRowSql(name("output").asMaterialized(changed));
    ctes =
        List.of(
            input,
            facts.cte(),
            evaluated.cte(),
            decided.cte(),
            updated,
            deleted,
            output.cte(),
            finishWork(output),
            PermitResolutionSql.resolveEarlier(output),
            PermitResolutionSql.recreate(output),
            recordSuspension(output));
  }

  /** Returns the SQL value of an {@link Exit} or {@link Decision}. */
  public static String text(Enum<?> cause) {
    return cause.name().toLowerCase(Locale.ROOT);
  }

  /** Returns all CTEs in order, starting with the input. */
  public List<CommonTableExpression<?>> ctes() {
    return ctes;
  }

  /** Returns the CTE that has one row per changed job, with the {@link #outputColumns}. */
  public CommonTableExpression<?> output() {
    return output.cte();
  }

  public <T> Field<T> output(Field<T> column) {
    return output.get(column);
  }

  private static TransitionRowSql facts(TransitionRowSql job) {
    Table<?> contract =
        select(CONTRACT_COLUMNS)
            .from(CONTRACT)
            .where(CONTRACT.CONTRACT_KEY.eq(job.get(DISPATCH.CONTRACT_KEY)))
            .offset(inline(0)) // forces one index lookup per row
            .asTable("contract");
    Field<Integer> maxAttempts = column(contract, CONTRACT.MAX_ATTEMPTS);
    return new TransitionRowSql(
        name("facts")
            .asMaterialized(
                select(
                        job.cte().asterisk(),
                        contract.asterisk(),
                        field(TransitionRulesSql.outcomeUnknown(job)).as(OUTCOME_UNKNOWN),
                        TransitionRulesSql.attemptsUsed(job, maxAttempts).as(ATTEMPTS_USED))
                    .from(job.cte(), lateral(contract))));
  }

  /**
   * Updates the jobs that stay unfinished. The join uses the primary key, because a join on the
   * physical row address ({@code ctid}) could miss a row. A row that changed just before it was
   * locked has a new address, which this statement's snapshot cannot see.
   */
  private static CommonTableExpression<?> updateDispatch(TransitionRowSql job) {
    Condition ready = TransitionRulesSql.becomesReady(job);
    Field<DispatchState> state =
        when(ready, inline(DispatchState.ready)).otherwise(inline(DispatchState.suspended));
    Field<SuspendReason> reason =
        when(ready.not(), job.get(NEXT).cast(DISPATCH.REASON.getDataType()));
    Field<Short> reconcileCount =
        when(ready, inline((short) 0)).otherwise(DISPATCH.RECONCILE_COUNT);
    return name("updated")
        .as(
            update(DISPATCH)
                .set(DISPATCH.STATE, state)
                .set(DISPATCH.REASON, reason)
                .set(DISPATCH.DUE_AT, TransitionRulesSql.dueAt(job))
                .set(DISPATCH.RECONCILE_AT, TransitionRulesSql.reconcileAt(job))
                .set(DISPATCH.RECONCILE_COUNT, reconcileCount)
                .set(DISPATCH.EPOCH_NO, job.get(DISPATCH.EPOCH_NO))
                .set(DISPATCH.REVISION, DISPATCH.REVISION.plus(inline(1)))
                .set(DISPATCH.ATTEMPT, job.get(ATTEMPTS_USED))
                .set(DISPATCH.LOST_LEASE_COUNT, TransitionRulesSql.lostLeaseCount(job))
                .set(DISPATCH.DECODE_FAILURE_COUNT, TransitionRulesSql.decodeFailureCount(job))
                .set(DISPATCH.AMBIGUOUS, job.get(AMBIGUOUS))
                .set(
                    DISPATCH.LOST_ATTEMPT,
                    field(job.is(AMBIGUOUS).and(job.is(DISPATCH.LOST_ATTEMPT))))
                .set(DISPATCH.CANCEL_REQUESTED_AT, job.get(DISPATCH.CANCEL_REQUESTED_AT))
                .set(DISPATCH.NOT_BEFORE, job.get(DISPATCH.NOT_BEFORE))
                .set(DISPATCH.RETRY_UNTIL, TimeLimitsSql.retryUntil(job))
                .set(DISPATCH.REPEAT_UNTIL, TimeLimitsSql.repeatUntil(job))
                .set(DISPATCH.LEASE_OWNER, inline(null, DISPATCH.LEASE_OWNER))
                .set(DISPATCH.LEASED_AT, inline(null, DISPATCH.LEASED_AT))
                .set(DISPATCH.LEASE_EXPIRES_AT, inline(null, DISPATCH.LEASE_EXPIRES_AT))
                .from(job.cte())
                .where(job.hasKey(DISPATCH.SCOPE_KEY, DISPATCH.WORK_ID))
                .andNot(TransitionRulesSql.finishes(job))
                .returning(outputColumns(job)));
  }

  private static CommonTableExpression<?> deleteDispatch(TransitionRowSql job) {
    return name("deleted")
        .as(
            deleteFrom(DISPATCH)
                .using(job.cte())
                .where(job.hasKey(DISPATCH.SCOPE_KEY, DISPATCH.WORK_ID))
                .and(TransitionRulesSql.finishes(job))
                .returning(outputColumns(job)));
  }

  private static List<Field<?>> outputColumns(TransitionRowSql job) {
    return List.of(
        DISPATCH.SCOPE_KEY,
        DISPATCH.WORK_ID,
        DISPATCH.LEASE_GENERATION,
        DISPATCH.REVISION,
        DISPATCH.DEADLINE_AT,
        DISPATCH.NOT_BEFORE,
        job.get(DISPATCH.STATE), // before the transition
        job.get(ORDINALITY),
        job.get(EXIT),
        job.get(CODE),
        job.get(REFERENCE),
        job.get(CONTRACT.PROVIDER_SAFETY),
        job.get(DISPATCH.EPOCH_NO),
        job.get(RESULT),
        job.get(NOW),
        job.get(OUTCOME_UNKNOWN),
        job.get(NEXT));
  }

  /**
   * Writes the final state of failed and canceled jobs to {@code work}. A success is recorded only
   * in the successful attempt's permit.
   */
  private static CommonTableExpression<?> finishWork(TransitionRowSql job) {
    return name("finished")
        .as(
            update(WORK)
                .set(WORK.FINAL_STATE, job.get(NEXT).cast(WORK.FINAL_STATE.getDataType()))
                .set(WORK.FINISHED_AT, job.get(NOW))
                .set(WORK.REVISION, job.get(DISPATCH.REVISION).plus(inline(1)))
                .set(WORK.CODE, job.get(CODE))
                .set(WORK.REJECTED, field(job.causedBy(Exit.REJECTED, Decision.FAILED)))
                .set(WORK.DEADLINE_AT, job.get(DISPATCH.DEADLINE_AT))
                .set(WORK.NOT_BEFORE, job.get(DISPATCH.NOT_BEFORE))
                .from(job.cte())
                .where(job.hasKey(WORK.SCOPE_KEY, WORK.WORK_ID))
                .and(job.get(NEXT).in(inline(FAILED), inline(CANCELED)))
                .returning(WORK.WORK_ID));
  }

  /**
   * Adds a history event for each job that an {@link Exit} suspends. For a {@link Decision}, the
   * caller writes the event.
   */
  private static CommonTableExpression<?> recordSuspension(TransitionRowSql job) {
    return name("suspension_event")
        .as(
            new InsertSelect()
                .set(WORK_EVENT.RECORDED_AT, job.get(NOW))
                .set(WORK_EVENT.SCOPE_KEY, job.get(DISPATCH.SCOPE_KEY))
                .set(WORK_EVENT.LEASE_GENERATION, job.get(DISPATCH.LEASE_GENERATION))
                .set(WORK_EVENT.WORK_ID, job.get(DISPATCH.WORK_ID))
                .set(WORK_EVENT.EVENT, inline("suspended"))
                .set(WORK_EVENT.CODE, job.get(CODE))
                .set(WORK_EVENT.REASON, job.get(NEXT))
                .build(
                    insertInto(WORK_EVENT),
                    select ->
                        select
                            .from(job.cte())
                            .where(job.causedBy(Exit.values()))
                            .andNot(TransitionRulesSql.becomesPending(job))
                            .andNot(TransitionRulesSql.finishes(job))
                            .andNot(TransitionRulesSql.becomesReady(job)))
                .returning(WORK_EVENT.WORK_ID));
  }
}
