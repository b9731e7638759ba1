package dev.handofffence.internal.operations.query;

import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Columns.named;
import static dev.handofffence.internal.sql.Columns.qualified;
import static java.util.stream.Collectors.groupingBy;
import static org.jooq.impl.DSL.exists;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectOne;
import static org.jooq.impl.DSL.table;

import dev.handofffence.Effect;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Enums;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.ScopedSql;
import dev.handofffence.operator.WorkRevision;
import dev.handofffence.operator.WorkView;
import dev.handofffence.tools.ChainView;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** Follows the links between replaced jobs and their replacements. */
public final class ChainViewSql {
  private static final Field<UUID> ID = named("id", SQLDataType.UUID);
  private static final Field<Integer> PLACE = named("place", SQLDataType.INTEGER);
  private static final Param<UUID[]> WORK_IDS = param("work_ids", SQLDataType.UUID.array());

  /**
   * The given jobs at place 0, with their replacements at positive places, and the jobs that they
   * replace at negative ones.
   */
  private static final Table<?> MEMBERS =
      table(
              """
              (with recursive member (id, place) as (
                select pg_catalog.unnest({0}), 0
                union all
                select link.id, member.place + link.step
                from member,
                  lateral (select {2}, {3} from {4} where {5} = {1} and {6} = member.id offset 0) w (earlier, later),
                  lateral (values (w.earlier, -1), (w.later, 1)) link (id, step)
                where link.id is not null and member.place * link.step >= 0)
              select * from member)\
              """,
              WORK_IDS,
              ScopedSql.SCOPE_KEY,
              WORK.REPLACES,
              WORK.REPLACED_BY,
              WORK,
              WORK.SCOPE_KEY,
              WORK.WORK_ID)
          .as("members");

  private static final Statement OTHER_JOBS =
      Statement.ofRows(
          select(qualified(MEMBERS, ID))
              .from(MEMBERS)
              .where(qualified(MEMBERS, PLACE).ne(inline(0))));

  private static final Statement CHAIN = chain();

  private ChainViewSql() {}

  public static Optional<ChainView> read(OperatorContext context, WorkView job) {
    Binds binds = ScopedSql.binds(job.scope()).set(WORK_IDS, new UUID[] {job.workId()});
    List<Row> rows = context.query(ScopedSql.USE_SCOPE, CHAIN, binds);
    if (rows.isEmpty()) {
      return Optional.empty();
    }
    var removed = rows.getFirst().get(WORK.EARLIER_EFFECT);
    return Optional.of(
        new StoredChain(
            WorkViewSql.views(context, rows),
            removed == null ? Effect.NO : Enums.of(Effect.class, removed)));
  }

  /** Returns the jobs, and the other jobs of their chains with an arbitrary revision. */
  public static List<WorkRevision> withChains(OperatorContext context, List<WorkRevision> jobs) {
    List<WorkRevision> all = new ArrayList<>(jobs);
    Set<UUID> seen = new HashSet<>(jobs.stream().map(WorkRevision::workId).toList());
    jobs.stream()
        .collect(groupingBy(WorkRevision::scope))
        .forEach((scope, given) -> {
          UUID[] ids = given.stream().map(WorkRevision::workId).toArray(UUID[]::new);
          context
              .query(ScopedSql.USE_SCOPE, OTHER_JOBS, ScopedSql.binds(scope).set(WORK_IDS, ids))
              .stream()
              .map(row -> row.get(ID))
              .filter(seen::add)
              .forEach(id -> all.add(WorkRevision.of(scope, id, 1)));
        });
    return all;
  }

  /** Selects the chain of the only given job, and nothing if that is in none. */
  private static Statement chain() {
    Field<UUID> id = qualified(MEMBERS, ID);
    Field<?> earlierEffect =
        field(
                select(WORK.EARLIER_EFFECT)
                    .from(WORK)
                    .where(WORK.SCOPE_KEY.eq(ScopedSql.SCOPE_KEY), WORK.WORK_ID.eq(id)))
            .as(WORK.EARLIER_EFFECT);
    Table<?> job =
        WorkViewSql.selectJob(ScopedSql.SCOPE_KEY, id)
            .offset(inline(0)) // keeps the planner from joining whole tables
            .asTable("job");
    return Statement.ofRows(
        select(WorkViewSql.COLUMNS.stream().map(each -> column(job, each)).toList())
            .select(earlierEffect)
            .from(MEMBERS, lateral(job))
            .where(
                exists(
                    selectOne()
                        .from(WORK)
                        .where(WORK.SCOPE_KEY.eq(ScopedSql.SCOPE_KEY))
                        .and(WORK.WORK_ID.eq(field("({0})[1]", SQLDataType.UUID, WORK_IDS)))
                        .and(WORK.REPLACES.isNotNull().or(WORK.REPLACED_BY.isNotNull()))))
            .orderBy(qualified(MEMBERS, PLACE)));
  }
}
