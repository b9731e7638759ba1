package dev.handofffence.internal.dispatch;

import static dev.handofffence.generated.Tables.CONFLICT;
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

import java.util.Map;
import org.jooq.CommonTableExpression;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** Combines the end of a lease with an outcome that arrived while the attempt was running. */
final class EarlyOutcomeSql {

  private static final Field<Integer> ENTRY = named("early_entry", SQLDataType.INTEGER);
  private static final Field<String> KIND = named("early_kind", SQLDataType.CLOB);
  private static final Field<String> CODE = named("early_code", SQLDataType.CLOB);
  private static final Field<byte[]> RESULT = named("early_result", SQLDataType.BLOB);
  private static final Field<Boolean> CONTRADICTS = named("contradicts", SQLDataType.BOOLEAN);

  private EarlyOutcomeSql() {}

  /**
   * Returns the transition input with the result of an early success. An early rejection replaces
   * the pending exit that it names.
   */
  static CommonTableExpression<?> merge(CommonTableExpression<?> locked) {
    TransitionRowSql job = new TransitionRowSql(locked);
    Condition applied = KIND.eq(inline("applied"));
    Condition rejected = applied.not().and(job.causedBy(Exit.PENDING));
    Map<String, Field<?>> replaced =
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
    return name("merged")
        .asMaterialized(
            select(
                    locked
                        .fieldStream()
                        .<Field<?>>map(each -> replaced.getOrDefault(each.getName(), each))
                        .toList())
                .select(ENTRY, field(contradicts).as(CONTRADICTS))
                .from(locked)
                .leftJoin(lateral(find(job)))
                .on(trueCondition()));
  }

  /** A pending exit always looks, because retrying a failed job resets {@code has_outcome}. */
  private static Table<?> find(TransitionRowSql job) {
    Table<?> call =
        table(
                "durable.early_outcome({0}, {1}, {2})",
                job.get(DISPATCH.SCOPE_KEY),
                job.get(DISPATCH.WORK_ID),
                job.get(TransitionSql.REFERENCE))
            .as("found", ENTRY.getName(), KIND.getName(), CODE.getName(), RESULT.getName());
    return select(ENTRY, KIND, CODE, RESULT)
        .from(call)
        .where(job.is(DISPATCH.HAS_OUTCOME).or(job.causedBy(Exit.PENDING)))
        .offset(inline(0)) // evaluates the condition before the function
        .asTable("early");
  }

  /** Records a conflict if one side reports a success and the other a rejection. */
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
                            inline("rejected_effect"))
                        .from(merged)
                        .where(job.is(CONTRADICTS)))
                .onConflictDoNothing()
                .returning(inline(1).as("inserted")));
  }
}
