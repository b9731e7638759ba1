package dev.handofffence.internal.schedule;

import static dev.handofffence.generated.Tables.FAILOVER;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.schedule.ScheduleSql.SCOPE_KEY;
import static dev.handofffence.internal.sql.Columns.column;
import static org.jooq.impl.DSL.any;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.max;
import static org.jooq.impl.DSL.select;

import dev.handofffence.Schedule;
import dev.handofffence.internal.schedule.PreparedFiring.Run;
import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Conditions;
import dev.handofffence.internal.sql.PlannerSql;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.FindJobSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether runs have had a job before. A job's key is unique only within its contract, but
 * a schedule that is moved, or deleted and created again, can change its contract. So this looks in
 * all contracts.
 */
final class EarlierJobsSql {
  private static final ArrayColumn<Run, String> KEY =
      ArrayColumn.of("run", "job_key", SQLDataType.CLOB, Run::jobKey);
  private static final ArrayColumn<Run, String> CONTRACT =
      ArrayColumn.of("run", "contract", SQLDataType.CLOB, run -> run.job().contract().name());
  private static final ArrayTable<Run> RUNS = new ArrayTable<>(List.of(KEY, CONTRACT));

  /**
   * An application may give a run's key to a job of another contract, such as a reminder that
   * precedes the charge. That job must not replace the run. A purged job has no headers, so it
   * always counts.
   */
  private static final Condition MAY_BE_A_RUN =
      inline(Schedule.PLANNED_TIME_HEADER).eq(any(WORK.HEADERS)).or(WORK.PAYLOAD.isNull());

  private static final Table<?> JOB =
      select(WORK.WORK_ID, WORK.CONTRACT_NAME)
          .from(WORK)
          .where(WORK.SCOPE_KEY.eq(SCOPE_KEY))
          .and(FindJobSql.hasKey(KEY.field()))
          .and(Conditions.isTrue(MAY_BE_A_RUN.or(WORK.CONTRACT_NAME.eq(CONTRACT.field()))))
          .orderBy(WORK.IDEMPOTENCY_KEY)
          .limit(inline(1))
          .asTable("job");
  private static final Field<UUID> JOB_ID = column(JOB, WORK.WORK_ID);
  private static final Field<String> JOB_CONTRACT = column(JOB, WORK.CONTRACT_NAME);
  private static final Statement JOBS =
      Statement.ofRows(select(KEY.field(), JOB_ID, JOB_CONTRACT).from(RUNS.table(), lateral(JOB)));

  private static final Field<Instant> LOST_UNTIL = max(FAILOVER.DETECTED_AT).as("lost_until");
  private static final Statement LAST_LOSS =
      Statement.ofRows(select(LOST_UNTIL).from(FAILOVER).where(FAILOVER.SENDS_INTACT.isFalse()));

  private static final Script FIND = PlannerSql.withoutSort(JOBS).then(Script.of(LAST_LOSS));

  /**
   * What is known about the earlier jobs of some runs.
   *
   * @param byKey the jobs that exist
   * @param lostUntil when the last failover was detected that may have lost a job which was sent,
   *     or null if there is none
   */
  record EarlierJobs(Map<String, EarlierJob> byKey, @Nullable Instant lostUntil) {}

  record EarlierJob(UUID id, String contract) {}

  private EarlierJobsSql() {}

  static EarlierJobs find(Connection transaction, long scopeKey, List<Run> runs)
      throws SQLException {
    Binds binds = RUNS.bind(new Binds(), runs).set(SCOPE_KEY, scopeKey);
    Results results = RoundTrip.execute(transaction, FIND, binds);
    Map<String, EarlierJob> jobs = new HashMap<>();
    for (Row row : results.of(JOBS)) {
      jobs.put(row.get(KEY.field()), new EarlierJob(row.get(JOB_ID), row.get(JOB_CONTRACT)));
    }
    return new EarlierJobs(jobs, results.of(LAST_LOSS).single().get(LOST_UNTIL));
  }
}
