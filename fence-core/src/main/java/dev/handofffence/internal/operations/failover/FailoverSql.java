package dev.handofffence.internal.operations.failover;

import static dev.handofffence.generated.Tables.COMPLETION_EVENT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.FAILOVER;
import static dev.handofffence.generated.Tables.FAILOVER_ANSWER;
import static dev.handofffence.generated.Tables.UNFINISHED_WORK;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.command.CommandSql.jobPage;
import static dev.handofffence.internal.sql.Conditions.holds;
import static dev.handofffence.internal.store.ScopedSql.BATCH_SCOPE_KEYS;
import static dev.handofffence.internal.store.ScopedSql.NOW;
import static dev.handofffence.internal.store.ScopedSql.ROW_COUNT;
import static org.jooq.impl.DSL.any;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.update;

import dev.handofffence.generated.Routines;
import dev.handofffence.generated.enums.Effect;
import dev.handofffence.generated.routines.ConfirmNoDataLoss;
import dev.handofffence.internal.command.CommandSql;
import dev.handofffence.internal.operations.command.JobPages;
import dev.handofffence.internal.sql.FunctionCall;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.ServerSql;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/**
 * Lists and acknowledges failovers, and declares them lossless. Also finds and counts the jobs that
 * they may have affected.
 */
public final class FailoverSql {
  static final Param<Integer> ID = param("failover_id", SQLDataType.INTEGER);

  static final Statement LIST =
      Statement.ofRows(
          select(FAILOVER.fields()).from(FAILOVER).orderBy(FAILOVER.FAILOVER_ID.desc()));

  /**
   * Lists the workers that were registered at each failover, and whether they have confirmed it.
   */
  static final Statement ANSWERS =
      Statement.ofRows(
          select(FAILOVER_ANSWER.fields())
              .from(FAILOVER_ANSWER)
              .orderBy(FAILOVER_ANSWER.DISPLAY_NAME, FAILOVER_ANSWER.WORKER_ID));

  /** The kind of a failover that has not been recorded yet, or null if there is none. */
  public static final Field<String> PENDING_KIND = Routines.pendingFailover().as("kind");

  public static final Statement PENDING = Statement.ofRows(select(PENDING_KIND));

  /** Counts the ambiguous jobs in a batch of scopes, by the failover that made them ambiguous. */
  static final Statement COUNT_BY_FAILOVER =
      Statement.ofRows(
          select(UNFINISHED_WORK.FAILOVER_ID, ROW_COUNT)
              .from(UNFINISHED_WORK)
              .where(UNFINISHED_WORK.SCOPE_KEY.eq(any(BATCH_SCOPE_KEYS)))
              .and(UNFINISHED_WORK.FAILOVER_ID.isNotNull())
              .groupBy(UNFINISHED_WORK.FAILOVER_ID));

  /** Counts the completion callbacks that have not run, in a batch of scopes. */
  static final Statement COUNT_CALLBACKS =
      Statement.ofRows(
          select(ROW_COUNT)
              .from(COMPLETION_EVENT)
              .where(COMPLETION_EVENT.SCOPE_KEY.eq(any(BATCH_SCOPE_KEYS))));

  static final Statement ACKNOWLEDGE =
      Statement.of(
          update(FAILOVER)
              .set(FAILOVER.ACKNOWLEDGED_AT, NOW)
              .set(FAILOVER.ACTOR, CommandSql.ACTOR)
              .set(FAILOVER.REASON, CommandSql.REASON)
              .where(FAILOVER.FAILOVER_ID.eq(ID))
              .and(FAILOVER.ACKNOWLEDGED_AT.isNull()));

  static final Statement CONFIRM_NO_DATA_LOSS =
      Statement.of(
          select(
              new FunctionCall(new ConfirmNoDataLoss())
                  .set(ConfirmNoDataLoss.ID, ID)
                  .set(ConfirmNoDataLoss.CONFIRMED_BY, CommandSql.ACTOR)
                  .set(ConfirmNoDataLoss.JUSTIFICATION, CommandSql.REASON)
                  .build()));

  /**
   * A query for {@link JobPages} that selects the unfinished jobs that may have a loss. Recording a
   * failover changes no job, so a job's stored effect becomes unknown only when the job is
   * reviewed. The query therefore also selects the jobs that have not been reviewed for the latest
   * failover.
   */
  static final Statement UNFINISHED_AND_AMBIGUOUS =
      jobPage(
          DISPATCH,
          DISPATCH
              .EFFECT
              .eq(inline(Effect.unknown))
              .or(DISPATCH.FAILOVER_NO.ne(ServerSql.FAILOVER_NO)));

  /**
   * A query for {@link JobPages} that selects the finished jobs that must be reviewed when an
   * operator declares a failover lossless. That can only change an unknown effect, and purged jobs
   * are left out. {@code IS TRUE} keeps the planner from using {@code work_final_state_idx}, which
   * has all failed and canceled jobs, instead of {@code work_unknown_effect_idx}.
   */
  static final Statement FINISHED_AND_AMBIGUOUS =
      jobPage(WORK, WORK.EFFECT.eq(inline(Effect.unknown)).and(holds(WORK.PAYLOAD.isNotNull())));

  private FailoverSql() {}
}
