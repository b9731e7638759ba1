package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.ATTEMPT_ERROR;
import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.HANDOFF;
import static dev.handofffence.generated.Tables.OUTCOME;
import static dev.handofffence.generated.Tables.PERMIT;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.generated.Tables.WORKER;
import static dev.handofffence.generated.Tables.WORK_HISTORY;
import static dev.handofffence.internal.operator.OperatorSql.isBoundJob;
import static dev.handofffence.internal.operator.OperatorSql.toEnum;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.min;
import static org.jooq.impl.DSL.rowNumber;
import static org.jooq.impl.DSL.select;

import dev.handofffence.WorkState;
import dev.handofffence.internal.dispatch.HandoffRecordSql;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.LookupSql;
import dev.handofffence.operator.Effect;
import dev.handofffence.operator.ErrorSource;
import dev.handofffence.operator.PermitState;
import dev.handofffence.operator.PermitView;
import dev.handofffence.operator.WorkDetails;
import dev.handofffence.operator.WorkError;
import dev.handofffence.operator.WorkHistoryEntry;
import dev.handofffence.operator.WorkView;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jooq.Field;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** Reads the recent permits, history entries and stored exceptions of one job. */
final class WorkDetailsSql {

  private static final int MAX_ROWS = 100;

  private static final Field<Instant> HANDED_OFF_AT =
      select(min(HANDOFF.RECORDED_AT))
          .from(HANDOFF)
          .where(
              HandoffRecordSql.belongsTo(PERMIT.SCOPE_KEY, PERMIT.WORK_ID, PERMIT.LEASE_GENERATION))
          .asField("handed_off_at");

  private static final Field<Integer> ATTEMPT_NUMBER =
      rowNumber().over().orderBy(PERMIT.LEASE_GENERATION).as("number");

  private static final Field<String> DISPLAY_NAME =
      field(
          select(WORKER.DISPLAY_NAME).from(WORKER).where(WORKER.WORKER_ID.eq(PERMIT.LEASE_OWNER)));

  /** The name of the worker that held a permit, or the worker's ID if its row has been purged. */
  private static final Field<String> WORKER_NAME =
      coalesce(DISPLAY_NAME, PERMIT.LEASE_OWNER.cast(SQLDataType.CLOB)).as("worker");

  private static final Statement PERMITS =
      latestRows(
          PERMIT,
          List.of(PERMIT.LEASE_GENERATION),
          List.of(
              ATTEMPT_NUMBER,
              WORKER_NAME,
              PERMIT.CODE,
              PERMIT.REFERENCE,
              PERMIT.STATE,
              PERMIT.GRANTED_AT,
              HANDED_OFF_AT,
              PERMIT.SETTLED_AT));

  private static final Statement HISTORY =
      latestRows(
          WORK_HISTORY,
          List.of(
              WORK_HISTORY.RECORDED_AT,
              WORK_HISTORY.LEASE_GENERATION,
              WORK_HISTORY.STEP,
              WORK_HISTORY.EVENT),
          List.of(WORK_HISTORY.CODE, WORK_HISTORY.ACTOR, WORK_HISTORY.REASON));

  private static final Statement OUTCOMES =
      latestRows(OUTCOME, List.of(OUTCOME.RECORDED_AT), List.of(OUTCOME.KIND, OUTCOME.REFERENCE));

  private static final Field<Boolean> MAY_HAVE_UNRECORDED_EFFECT =
      field(UnrecordedEffectSql.IS_POSSIBLE).as("may_have_unrecorded_effect");

  private static final Statement JOB =
      Statement.ofRows(
          select(MAY_HAVE_UNRECORDED_EFFECT, LookupSql.REFERENCE)
              .from(WORK)
              .join(CONTRACT)
              .on(CONTRACT.CONTRACT_KEY.eq(WORK.CONTRACT_KEY))
              .where(isBoundJob(WORK)));

  static final Script READ = Script.of(OperatorSql.USE_SCOPE, PERMITS, HISTORY, OUTCOMES, JOB);

  static final Statement ERRORS =
      Statement.ofRows(
          select(ATTEMPT_ERROR.fields())
              .from(ATTEMPT_ERROR)
              .where(isBoundJob(ATTEMPT_ERROR))
              .orderBy(ATTEMPT_ERROR.RECORDED_AT));

  private WorkDetailsSql() {}

  static WorkError error(Row row) {
    return new WorkError(
        row.get(ATTEMPT_ERROR.RECORDED_AT),
        toEnum(ErrorSource.class, row.get(ATTEMPT_ERROR.SOURCE)),
        row.get(ATTEMPT_ERROR.NUMBER),
        row.get(ATTEMPT_ERROR.EXCEPTION_CLASS),
        row.get(ATTEMPT_ERROR.MESSAGE),
        row.get(ATTEMPT_ERROR.STACK_TRACE));
  }

  static WorkDetails details(WorkView work, Results results) {
    Effect effect = effect(work, results);
    return new WorkDetails(
        work,
        oldestFirst(results.of(PERMITS), WorkDetailsSql::permit),
        oldestFirst(results.of(HISTORY), WorkDetailsSql::entry),
        effect,
        reference(work, effect, results));
  }

  /**
   * Returns the reference of the latest operation. If another attempt has or may have had the
   * effect, operations without an effect are skipped. An operator who looked up such an operation
   * would conclude that the job had no effect.
   */
  private static Optional<String> reference(WorkView work, Effect effect, Results results) {
    boolean isReversed = work.state() == WorkState.SUCCEEDED && effect == Effect.UNKNOWN;
    return Stream.of(
            results.of(JOB).map(row -> Optional.ofNullable(row.get(LookupSql.REFERENCE))),
            results.of(OUTCOMES).map(row -> Optional.ofNullable(row.get(OUTCOME.REFERENCE))),
            results.of(PERMITS).map(row -> Optional.ofNullable(row.get(PERMIT.REFERENCE))))
        .flatMap(List::stream)
        .flatMap(Optional::stream)
        .filter(reference -> effect == Effect.NO || isReversed || !isRuledOut(reference, results))
        .findFirst();
  }

  /**
   * Whether the operation was rejected or resolved as not applied, and never reported as applied.
   * Without a permit, a resolution leaves no record on the operation. Such an operation counts as
   * resolved once another attempt has started.
   */
  private static boolean isRuledOut(String reference, Results results) {
    List<Row> permits = withReference(results.of(PERMITS), PERMIT.REFERENCE, reference);
    List<Row> outcomes = withReference(results.of(OUTCOMES), OUTCOME.REFERENCE, reference);
    List<String> kinds = outcomes.stream().map(row -> row.get(OUTCOME.KIND)).toList();
    List<PermitState> states = permits.stream().map(row -> permit(row).state()).toList();
    if (kinds.contains("applied") || states.contains(PermitState.APPLIED)) {
      return false;
    } else if (kinds.contains("rejected")) {
      return true;
    } else if (!permits.isEmpty()) {
      return states.stream().allMatch(PermitState.NO_EFFECT::equals);
    }
    return results.of(PERMITS).stream()
        .map(permit -> permit.get(PERMIT.GRANTED_AT))
        .anyMatch(
            at -> outcomes.stream().allMatch(row -> at.isAfter(row.get(OUTCOME.RECORDED_AT))));
  }

  private static List<Row> withReference(Rows rows, Field<String> column, String reference) {
    return rows.stream().filter(row -> reference.equals(row.get(column))).toList();
  }

  /**
   * Determines whether the job's effect has happened. The reported outcomes are considered as well
   * as the job's state, because a late outcome does not change the state of a finished job.
   */
  private static Effect effect(WorkView work, Results results) {
    Rows outcomes = results.of(OUTCOMES);
    if (work.state() == WorkState.SUCCEEDED) {
      return hasOutcome(outcomes, "rejected", work.changedAt()) ? Effect.UNKNOWN : Effect.YES;
    } else if (hasOutcome(outcomes, "applied", Instant.MIN)) {
      return Effect.YES;
    } else if (work.isPurged()) {
      return Effect.UNKNOWN; // the deleted permits and outcomes may have shown an effect
    }
    boolean isUnknown =
        work.state().isTerminal()
            ? results.of(JOB).stream().anyMatch(row -> row.get(MAY_HAVE_UNRECORDED_EFFECT))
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
        row.get(ATTEMPT_NUMBER),
        row.get(PERMIT.LEASE_GENERATION),
        toEnum(PermitState.class, row.get(PERMIT.STATE).name()),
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

  /**
   * Selects the newest rows that a table has for the job. The result contains the sort columns and
   * the extra columns.
   */
  private static Statement latestRows(
      Table<?> table, List<Field<?>> order, List<Field<?>> extraColumns) {
    return Statement.ofRows(
        select(order)
            .select(extraColumns)
            .from(table)
            .where(isBoundJob(table))
            .orderBy(order.stream().map(Field::desc).toList())
            .limit(inline(MAX_ROWS)));
  }
}
