package dev.handofffence.internal.claim;

import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.FAILOVER;
import static dev.handofffence.generated.Tables.WORKER_COMMIT;
import static org.jooq.impl.DSL.deleteFrom;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.max;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.generated.Routines;
import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.routines.RegisterRunOnce;
import dev.handofffence.internal.sql.FunctionCall;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.sql.Times;
import dev.handofffence.internal.store.ServerSql;
import dev.handofffence.internal.store.StoreSql;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/**
 * The statements of a {@link CommitTracker}, with which a worker confirms a failover. At each
 * heartbeat, the worker commits the next value of its <em>counter</em>. After a failover, it checks
 * whether the new primary has its last counter update and its last claim, and stores the result as
 * its <em>answer</em>.
 *
 * <p>Each statement follows the one in {@link PreambleSql}, so a failover has already been detected
 * and recorded when it runs.
 */
final class CommitTrackerSql {

  static final Param<String> NAME = param("display_name", SQLDataType.CLOB);
  static final Param<Long> LAPSE_MICROS = param("lapse_micros", SQLDataType.BIGINT);
  static final Param<Long> TIMELINE = param("timeline", SQLDataType.BIGINT);
  static final Param<Long> LAST_COMMIT_NO = param("last_commit_no", SQLDataType.BIGINT);
  static final Param<Integer> LAST_FAILOVER_NO = param("last_failover_no", SQLDataType.INTEGER);
  static final Param<Long> NEXT_COMMIT_NO = param("next_commit_no", SQLDataType.BIGINT);
  static final Param<Long[]> SCOPE_KEYS = param("scope_keys", SQLDataType.BIGINT.array());
  static final Param<UUID[]> WORK_IDS = param("work_ids", SQLDataType.UUID.array());
  static final Param<Integer[]> GENERATIONS = param("generations", SQLDataType.INTEGER.array());

  /** The time of the last claim that the worker has received. */
  static final Param<Instant> RECEIVED_UNTIL = param("received_until", SQLDataType.INSTANT);

  /**
   * Whether reviews and callbacks may still be waiting for a recent failover to be confirmed; null
   * if no counter update was stored. Each counter update also checks whether the workers' answers
   * confirm the failover, so the worker updates its counter more often while this is true.
   */
  static final Field<Boolean> FOLLOWS_FAILOVER =
      Routines.trackCommit(
              ClaimSql.OWNER,
              NAME,
              Times.ofMicros(LAPSE_MICROS),
              TIMELINE,
              LAST_COMMIT_NO,
              LAST_FAILOVER_NO,
              NEXT_COMMIT_NO,
              SCOPE_KEYS,
              WORK_IDS,
              GENERATIONS)
          .as("follows_failover");

  /**
   * Stores the worker's next counter update, and its answers to the failovers since its last one.
   * Does nothing if this worker may not use the store.
   */
  static final Statement TRACK =
      Statement.ofRows(select(FOLLOWS_FAILOVER).where(StoreSql.IS_USABLE_BY_KEY));

  static final Script COMMIT_NEXT = Script.of(PreambleSql.ENTER, TRACK, ServerSql.READ);

  /**
   * Removes the worker's counter. The commit need not be durable: if it is lost, a later failover
   * only waits in vain for this worker's answer.
   */
  static final Script LEAVE =
      Script.of(
          PreambleSql.ENTER_WITHOUT_FLUSH,
          Statement.of(
              deleteFrom(WORKER_COMMIT).where(WORKER_COMMIT.WORKER_ID.eq(ClaimSql.OWNER))));

  /**
   * Records that {@code runOnce} is in use. Such a call is gone before it could answer, so the
   * other workers must not confirm a failover without it. The commit need not be durable by itself:
   * the claims follow it in the write-ahead log, so it survives if any of them does.
   */
  static final Script REGISTER_RUN_ONCE =
      Script.of(
          PreambleSql.ENTER_WITHOUT_FLUSH,
          Statement.of(
              select(new FunctionCall(new RegisterRunOnce()).build())
                  .where(StoreSql.IS_USABLE_BY_KEY)));

  /**
   * A claim can commit although its response never reaches the worker, so its jobs are leased but
   * never start. Normally, those leases just expire. After a failover, another worker would then
   * have to assume that their handoff records were lost, and their effect would become unknown. So
   * for this long after a failover, the worker requeues such jobs itself.
   */
  private static final Duration UNRECEIVED_CLAIM_PERIOD = Duration.ofHours(1);

  private static final Condition HAS_RECENT_FAILOVER =
      field(select(max(FAILOVER.DETECTED_AT)).from(FAILOVER))
          .gt(Times.ago(UNRECEIVED_CLAIM_PERIOD));

  /**
   * Returns the leases that this worker owns but that are newer than the last claim it has
   * received. Returns none unless there was a recent failover.
   */
  static final Statement UNRECEIVED =
      Statement.ofRows(
          select(
                  DISPATCH.SCOPE_KEY,
                  DISPATCH.WORK_ID,
                  DISPATCH.LEASE_GENERATION,
                  DISPATCH.LEASED_AT)
              .from(DISPATCH)
              .where(DISPATCH.STATE.eq(inline(DispatchState.leased)))
              .and(DISPATCH.LEASE_OWNER.eq(ClaimSql.OWNER))
              .and(DISPATCH.LEASED_AT.gt(RECEIVED_UNTIL))
              .and(HAS_RECENT_FAILOVER));

  private CommitTrackerSql() {}
}
