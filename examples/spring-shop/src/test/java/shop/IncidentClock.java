package shop;

import java.util.List;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/**
 * Simulates the passage of time by moving the store's timestamps into the past. This class also
 * moves the one-minute time buckets in which statistics are aggregated. Use this class only on a
 * disposable database.
 */
final class IncidentClock {

  private final DSLContext sql;
  private final List<String> timestampUpdates;
  private long minuteStartedAt = System.nanoTime();

  IncidentClock(DataSource superuser) {
    this.sql = DSL.using(superuser, SQLDialect.POSTGRES);
    this.timestampUpdates =
        sql.fetch(
                """
                select format('update durable.%I set %s from (select make_interval(secs => ?)) as shift (passed)',
                              table_name, string_agg(format('%1$I = %1$I - passed', column_name), ', '))
                from information_schema.columns join information_schema.tables using (table_schema, table_name)
                where table_schema = 'durable' and table_type = 'BASE TABLE' and udt_name = 'timestamptz' and column_name <> 'bucket'
                group by table_name
                """)
            .getValues(0, String.class);
  }

  /** Skips the rest of the current simulated minute. */
  void startMinute() {
    long now = System.nanoTime();
    double seconds = Math.max(0, 60 - (now - minuteStartedAt) / 1e9);
    minuteStartedAt = now;
    sql.transaction(tx -> {
      // Disable the triggers that reject changes to a job's history.
      tx.dsl().execute("set local session_replication_role = replica");
      timestampUpdates.forEach(update -> tx.dsl().execute(update, seconds));
    });
    renumberBuckets(1);
  }

  void sampleBacklog() {
    sql.execute("select durable.sample_backlog()");
  }

  /** Derives the 30-minute buckets from the one-minute buckets. */
  void finish() {
    renumberBuckets(0);
    sql.execute(
        """
        insert into durable.backlog_sample (minutes, bucket, contract_name, jobs)
        select 30, date_bin('30 minutes', bucket, 'epoch'), contract_name, max(jobs) from durable.backlog_sample group by 2, 3;
        insert into durable.attempt_rollup
            (minutes, bucket, contract_name, kind, code, exception_class, attempts, first_at, last_at, latest_work_id)
        select 30, date_bin('30 minutes', bucket, 'epoch'), contract_name, kind, code, exception_class,
               sum(attempts), min(first_at), max(last_at), max(latest_work_id::text)::uuid
        from durable.attempt_rollup group by 2, 3, 4, 5, 6
        """);
  }

  /**
   * Changes the timestamps of the one-minute buckets so that the buckets are consecutive.
   * Afterward, the newest bucket is {@code age} minutes old. Deletes the 30-minute buckets.
   */
  private void renumberBuckets(int age) {
    for (String table : List.of("attempt_rollup", "backlog_sample")) {
      sql.execute(
          """
          with removed as (delete from {0} as t returning t, minutes, bucket),
               moved as (select t, date_trunc('minute', now())
                                   - (dense_rank() over (order by bucket desc) - 1 + {1}) * interval '1 minute' as bucket
                         from removed where minutes = 1)
          insert into {0} select r.* from moved, jsonb_populate_record(t, jsonb_build_object('bucket', bucket)) as r
          """,
          DSL.name("durable", table), DSL.inline(age));
    }
  }
}
