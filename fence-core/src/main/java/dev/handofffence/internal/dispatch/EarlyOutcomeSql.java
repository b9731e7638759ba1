package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.CONFLICT;
import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.EARLY_OUTCOME;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.named;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.trueCondition;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.enums.ProviderSafety;
import dev.handofffence.internal.sql.InsertSelect;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/**
 * Handles an early outcome: one that was stored while the job's attempt was still running. For
 * example, a provider's webhook can arrive before the executor returns. When the attempt ends,
 * {@link SettleSql} uses this class to combine the attempt's exit with that outcome.
 */
final class EarlyOutcomeSql {

  private static final Field<Integer> ENTRY = EARLY_OUTCOME.ENTRY.as("early_entry");
  private static final Field<String> KIND = EARLY_OUTCOME.KIND.as("early_kind");
  private static final Field<String> CODE = EARLY_OUTCOME.CODE.as("early_code");
  private static final Field<byte[]> RESULT = EARLY_OUTCOME.RESULT.as("early_result");
  private static final Field<String> SOURCE = EARLY_OUTCOME.SOURCE.as("early_source");
  private static final Field<String> CONFLICT_KIND = named("conflict_kind", SQLDataType.CLOB);

  private EarlyOutcomeSql() {}

  /**
   * Returns the locked jobs, adjusted for their early outcomes. An early success supplies the
   * result if the attempt has none. An early rejection turns a pending exit with the same reference
   * into a rejected exit. Two additional columns describe a conflict, for {@link #insertConflicts}.
   */
  static CommonTableExpression<?> merge(CommonTableExpression<?> locked) {
    TransitionRowSql job = new TransitionRowSql(locked);
    Condition applied = KIND.eq(inline("applied"));
    Condition rejected = applied.not().and(job.causedBy(Exit.PENDING));
    Field<String> exit = job.get(TransitionSql.EXIT);
    Field<String> code = job.get(TransitionSql.CODE);
    Field<byte[]> result = job.get(TransitionSql.RESULT);
    Map<String, Field<?>> columns = new LinkedHashMap<>();
    locked.fieldStream().forEach(column -> columns.put(column.getName(), column));
    Stream.of(
            when(rejected, inline(TransitionSql.text(Exit.REJECTED))).otherwise(exit).as(exit),
            when(rejected, CODE).otherwise(code).as(code),
            coalesce(result, RESULT).as(result))
        .forEach(replacement -> columns.put(replacement.getName(), replacement));
    Condition contradicts =
        applied
            .and(job.causedBy(Exit.REJECTED))
            .or(applied.not().and(job.causedBy(Exit.SUCCEEDED)));
    Field<String> conflict =
        when(contradicts, inline("rejected_effect"))
            .when(isSecondEffect(job), inline("duplicate_effect"));
    Table<?> early = find(job);
    return name("merged")
        .asMaterialized(
            select(columns.values())
                .select(column(early, ENTRY), conflict.as(CONFLICT_KIND))
                .from(locked.leftJoin(lateral(early)).on(trueCondition())));
  }

  /**
   * Matches if the effect happened twice, because both this attempt and an earlier one succeeded.
   * As an exception, two successes count as one effect if the contract is idempotent, or if it is
   * keyed and the results do not differ.
   */
  private static Condition isSecondEffect(TransitionRowSql job) {
    Field<ProviderSafety> safety = CONTRACT.PROVIDER_SAFETY;
    Condition resultsDiffer = RESULT.ne(job.get(TransitionSql.RESULT));
    Condition notDeduplicated = safety.ne(inline(ProviderSafety.provider_keyed)).or(resultsDiffer);
    Condition isDistinct = safety.ne(inline(ProviderSafety.idempotent)).and(notDeduplicated);
    return job.causedBy(Exit.SUCCEEDED)
        .and(SOURCE.eq(inline("worker")))
        .and(ContractSql.lookup(field(isDistinct), job.get(DISPATCH.CONTRACT_KEY)));
  }

  /**
   * Looks up the job's early outcome if the dispatch row has the flag {@code has_outcome}, or if
   * the exit is pending. Storing an outcome sets the flag. Retrying a failed job creates a new
   * dispatch row, which clears the flag but keeps any stored rejection. The new attempt may then
   * return a pending exit for the operation that was already rejected. Pending exits therefore
   * always need the lookup.
   */
  private static Table<?> find(TransitionRowSql job) {
    Table<?> call =
        EARLY_OUTCOME.call(
            job.get(DISPATCH.SCOPE_KEY),
            job.get(DISPATCH.WORK_ID),
            job.get(TransitionSql.REFERENCE));
    return select(ENTRY, KIND, SOURCE, CODE, RESULT)
        .from(call)
        .where(job.is(DISPATCH.HAS_OUTCOME).or(job.causedBy(Exit.PENDING)))
        .offset(inline(0)) // skips the function call if the condition is false
        .asTable("early");
  }

  /** Records a conflict for each job whose exit contradicts its early outcome. */
  static CommonTableExpression<?> insertConflicts(CommonTableExpression<?> merged) {
    TransitionRowSql job = new TransitionRowSql(merged);
    return name("conflicts")
        .as(
            new InsertSelect()
                .set(CONFLICT.SCOPE_KEY, job.get(DISPATCH.SCOPE_KEY))
                .set(CONFLICT.WORK_ID, job.get(DISPATCH.WORK_ID))
                .set(CONFLICT.ENTRY, job.get(ENTRY))
                .set(CONFLICT.KIND, job.get(CONFLICT_KIND))
                .build(
                    insertInto(CONFLICT),
                    select -> select.from(merged).where(job.get(CONFLICT_KIND).isNotNull()))
                .onConflictDoNothing()
                .returning(inline(1).as("inserted")));
  }
}
