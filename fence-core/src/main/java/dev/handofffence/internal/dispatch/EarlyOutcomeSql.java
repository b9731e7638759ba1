package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.CONFLICT;
import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.internal.sql.Columns.named;
import static org.jooq.impl.DSL.coalesce;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.insertInto;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.table;
import static org.jooq.impl.DSL.trueCondition;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.enums.ProviderSafety;
import java.util.Map;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** Combines an attempt's exit with an outcome that arrived while the attempt was running. */
final class EarlyOutcomeSql {

  private static final Field<Integer> ENTRY = named("early_entry", SQLDataType.INTEGER);
  private static final Field<String> KIND = named("early_kind", SQLDataType.CLOB);
  private static final Field<String> CODE = named("early_code", SQLDataType.CLOB);
  private static final Field<byte[]> RESULT = named("early_result", SQLDataType.BLOB);
  private static final Field<String> SOURCE = named("early_source", SQLDataType.CLOB);
  private static final Field<String> CONFLICT_KIND = named("conflict_kind", SQLDataType.CLOB);

  private EarlyOutcomeSql() {}

  /**
   * Returns the transition input with the result of an early success. An early rejection replaces a
   * pending exit that has the same reference.
   */
  static CommonTableExpression<?> merge(CommonTableExpression<?> locked) {
    TransitionRowSql job = new TransitionRowSql(locked);
    Condition applied = KIND.eq(inline("applied"));
    Condition rejected = applied.not().and(job.causedBy(Exit.PENDING));
    Map<String, Field<?>> replacements =
        Map.of(
            TransitionSql.EXIT.getName(),
                when(rejected, inline(TransitionSql.text(Exit.REJECTED)))
                    .otherwise(job.get(TransitionSql.EXIT))
                    .as(TransitionSql.EXIT),
            TransitionSql.CODE.getName(),
                when(rejected, CODE).otherwise(job.get(TransitionSql.CODE)).as(TransitionSql.CODE),
            TransitionSql.RESULT.getName(),
                coalesce(job.get(TransitionSql.RESULT), RESULT).as(TransitionSql.RESULT));
    Condition contradicts =
        applied
            .and(job.causedBy(Exit.REJECTED))
            .or(applied.not().and(job.causedBy(Exit.SUCCEEDED)));
    Field<String> conflict =
        when(contradicts, inline("rejected_effect"))
            .when(isSecondEffect(job), inline("duplicate_effect"));
    return name("merged")
        .asMaterialized(
            select(
                    locked
                        .fieldStream()
                        .<Field<?>>map(
                            column -> replacements.getOrDefault(column.getName(), column))
                        .toList())
                .select(ENTRY, conflict.as(CONFLICT_KIND))
                .from(locked)
                .leftJoin(lateral(find(job)))
                .on(trueCondition()));
  }

  /** Whether two attempts succeeded, and the provider did not deduplicate them. */
  private static Condition isSecondEffect(TransitionRowSql job) {
    Condition isDistinct =
        CONTRACT
            .PROVIDER_SAFETY
            .ne(inline(ProviderSafety.idempotent))
            .and(
                CONTRACT
                    .PROVIDER_SAFETY
                    .ne(inline(ProviderSafety.provider_keyed))
                    .or(RESULT.ne(job.get(TransitionSql.RESULT))));
    return job.causedBy(Exit.SUCCEEDED)
        .and(SOURCE.eq(inline("worker")))
        .and(
            field(
                select(field(isDistinct))
                    .from(CONTRACT)
                    .where(CONTRACT.CONTRACT_KEY.eq(job.get(DISPATCH.CONTRACT_KEY)))));
  }

  /**
   * Finds the stored outcome. The lookup is never skipped for a pending exit, because retrying a
   * failed job resets {@code has_outcome}.
   */
  private static Table<?> find(TransitionRowSql job) {
    Table<?> call =
        table(
                "durable.early_outcome({0}, {1}, {2})",
                job.get(DISPATCH.SCOPE_KEY),
                job.get(DISPATCH.WORK_ID),
                job.get(TransitionSql.REFERENCE))
            .as(
                "found",
                ENTRY.getName(),
                KIND.getName(),
                SOURCE.getName(),
                CODE.getName(),
                RESULT.getName());
    return select(ENTRY, KIND, SOURCE, CODE, RESULT)
        .from(call)
        .where(job.is(DISPATCH.HAS_OUTCOME).or(job.causedBy(Exit.PENDING)))
        .offset(inline(0)) // evaluates the condition before the function
        .asTable("early");
  }

  /** Records a conflict between the exit and the earlier outcome. */
  static CommonTableExpression<?> insertConflicts(CommonTableExpression<?> merged) {
    TransitionRowSql job = new TransitionRowSql(merged);
    return name("conflicts")
        .as(
            insertInto(
                    CONFLICT, CONFLICT.SCOPE_KEY, CONFLICT.WORK_ID, CONFLICT.ENTRY, CONFLICT.KIND)
                .select(
                    select(
                            job.get(DISPATCH.SCOPE_KEY),
                            job.get(DISPATCH.WORK_ID),
                            job.get(ENTRY),
                            job.get(CONFLICT_KIND))
                        .from(merged)
                        .where(job.get(CONFLICT_KIND).isNotNull()))
                .onConflictDoNothing()
                .returning(inline(1).as("inserted")));
  }
}
