package dev.handofffence.internal.operations.command;

import static dev.handofffence.generated.Tables.COMPLETION_EVENT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.internal.sql.Conditions.isTrue;
import static dev.handofffence.internal.store.ScopedSql.NOW;
import static dev.handofffence.internal.store.ScopedSql.ROW_COUNT;
import static dev.handofffence.internal.store.ScopedSql.SCOPE_KEY;
import static org.jooq.impl.DSL.count;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.noCondition;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.selectOne;
import static org.jooq.impl.DSL.update;

import dev.handofffence.internal.command.CommandSql;
import dev.handofffence.internal.reconcile.SendersSql;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreSql;
import org.jooq.Field;
import org.jooq.impl.SQLDataType;

/** Disables scopes, and marks them as moved. */
final class ScopeAdminSql {

  /**
   * Acquires the scope's advisory lock exclusively, waiting up to {@link StoreSql#LOCK_TIMEOUT}.
   * Enqueues, handoffs and commands share that lock, so none of them is in progress once the lock
   * is acquired.
   *
   * <p>Also locks the scope row. PostgreSQL treats a row lock as a write. The commit therefore
   * waits for the synchronous standby even if the command is a repeat that changes nothing.
   */
  static final Script LOCK =
      Script.of(
          StoreSql.lockExclusively(SCOPE_KEY),
          Statement.of(selectOne().from(SCOPE).where(SCOPE.SCOPE_KEY.eq(SCOPE_KEY)).forKeyShare()));

  /** A query for {@link JobPages} that selects the unfinished jobs. */
  static final Statement UNFINISHED = CommandSql.jobPage(DISPATCH, noCondition());

  static final Script DISABLE =
      Script.of(
          Statement.of(
              update(SCOPE)
                  .set(SCOPE.DISABLED_AT, NOW)
                  .set(SCOPE.DISABLED_BY, CommandSql.ACTOR)
                  .set(SCOPE.DISABLE_REASON, CommandSql.REASON)
                  .where(SCOPE.SCOPE_KEY.eq(SCOPE_KEY))));

  static final Field<Long> RUNNING_COUNT =
      count().filterWhere(SendersSql.IS_RUNNING).cast(SQLDataType.BIGINT).as("running_count");

  /** Counts the unfinished jobs, and the running ones among them. */
  static final Statement COUNT =
      Statement.ofRows(
          select(ROW_COUNT, RUNNING_COUNT).from(DISPATCH).where(DISPATCH.SCOPE_KEY.eq(SCOPE_KEY)));

  /**
   * Marks the scope, and takes its jobs and completion events out of the index ranges that workers
   * read. The updates wait for the claims, outcomes and callbacks in progress, which do not hold
   * the scope lock.
   */
  static final Script MARK_MOVED =
      Script.of(
          Statement.of(
              update(SCOPE)
                  .set(SCOPE.MOVED_AT, NOW)
                  .set(SCOPE.MOVED_BY, CommandSql.ACTOR)
                  .set(SCOPE.MOVE_REASON, CommandSql.REASON)
                  .where(SCOPE.SCOPE_KEY.eq(SCOPE_KEY))),
          markJobs(true),
          markEvents(true));

  /** Undoes {@link #MARK_MOVED}. */
  static final Script UNMARK_MOVED =
      Script.of(
          Statement.of(
              update(SCOPE)
                  .set(SCOPE.MOVED_AT, inline(null, SCOPE.MOVED_AT))
                  .set(SCOPE.MOVED_BY, inline(null, SCOPE.MOVED_BY))
                  .set(SCOPE.MOVE_REASON, inline(null, SCOPE.MOVE_REASON))
                  .where(SCOPE.SCOPE_KEY.eq(SCOPE_KEY))),
          markJobs(false),
          markEvents(false));

  private ScopeAdminSql() {}

  private static Statement markJobs(boolean moved) {
    return Statement.of(
        update(DISPATCH)
            .set(DISPATCH.MOVED, inline(moved))
            .where(DISPATCH.SCOPE_KEY.eq(SCOPE_KEY))
            .and(isTrue(DISPATCH.MOVED.ne(inline(moved)))));
  }

  private static Statement markEvents(boolean moved) {
    return Statement.of(
        update(COMPLETION_EVENT)
            .set(COMPLETION_EVENT.MOVED, inline(moved))
            .where(COMPLETION_EVENT.SCOPE_KEY.eq(SCOPE_KEY))
            .and(isTrue(COMPLETION_EVENT.MOVED.ne(inline(moved)))));
  }
}
