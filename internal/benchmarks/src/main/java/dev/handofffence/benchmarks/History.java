package dev.handofffence.benchmarks;

import java.util.List;

/** SQL that gives a store a past in seconds. The store must have one real job to copy. */
final class History {

  /** Reads each index that a worker scans from its start: ready, leased, expiring and callbacks. */
  static final List<String> SCANS =
      List.of(
          "SELECT * FROM durable.dispatch WHERE state = 'ready' AND NOT blocked ORDER BY failover_no",
          "SELECT * FROM durable.dispatch WHERE state = 'leased' ORDER BY contract_key, leased_at",
          "SELECT * FROM durable.dispatch WHERE state = 'ready' AND least(deadline_at, repeat_until) IS NOT NULL"
              + " ORDER BY least(deadline_at, repeat_until)",
          "SELECT * FROM durable.completion_event WHERE revision >= 0 ORDER BY contract_key, scope_key, due_at");

  /** Removes the dead rows despite an old snapshot. All jobs must have finished. */
  static final String REMOVE_DEAD_JOBS =
      """
      SET session_replication_role = replica;
      TRUNCATE durable.dispatch, durable.completion_event;
      RESET session_replication_role
      """;

  /** Takes the statistics of a moment at which five jobs are ready and ten are running. */
  static final String ANALYZE_BUSY_JOBS =
      """
      INSERT INTO durable.dispatch (due_at, scope_key, contract_key, work_id, state, leased_at)
      SELECT clock_timestamp(), scope_key, contract_key, durable.first_id_at(now() + n * interval '1 ms'),
        (CASE WHEN n <= 10 THEN 'leased' ELSE 'ready' END)::durable.dispatch_state, CASE WHEN n <= 10 THEN now() END
      FROM (SELECT * FROM durable.work LIMIT 1) w, generate_series(1, 15) n;
      ANALYZE durable.dispatch;
      DELETE FROM durable.dispatch
      """;

  /** Keeps autovacuum from replacing the statistics of both queues. */
  static final String KEEP_STATISTICS =
      """
      ALTER TABLE durable.dispatch SET (autovacuum_enabled = off);
      ALTER TABLE scheduled_tasks SET (autovacuum_enabled = off)
      """;

  private History() {}

  /**
   * Leaves the dead rows of jobs that ran at the given rate until a minute ago. All real jobs must
   * have finished.
   *
   * <p>A job is claimed before the next one arrives, so ready and leased row versions alternate in
   * the table. Two application instances enqueue in turn, and each connection fills a page of its
   * own, so consecutive jobs are on different pages, except for one pair in eight, as measured.
   * This order and the width of the rows decide what a scan costs. {@link Scenario#GENERATOR}
   * compares that cost with real jobs.
   */
  static String deadJobs(int jobs, int perSecond) {
    return """
    INSERT INTO durable.dispatch (due_at, scope_key, contract_key, work_id, state, leased_at, lease_expires_at, lease_owner)
    SELECT at, scope_key, contract_key, durable.first_id_at(at), state, leased_at, leased_at + interval '30 s', lease_owner
    FROM (SELECT * FROM durable.work LIMIT 1) w, generate_series(1, 2 * %1$d) n,
      LATERAL (SELECT now() - interval '1 minute' - (2 * %1$d - n) * interval '500 ms' / %2$d AS at) t,
      LATERAL (
        SELECT 'ready'::durable.dispatch_state, NULL, NULL WHERE mod(n, 2) = 1
        UNION ALL SELECT 'leased', at, w.work_id WHERE mod(n, 2) = 0) v (state, leased_at, lease_owner)
    ORDER BY (n - 1) / 400, mod((n - 1) / 2 + (n - 1) / 16, 2), n;
    WITH done AS (DELETE FROM durable.dispatch RETURNING *)
    INSERT INTO durable.completion_event (due_at, scope_key, contract_key, revision, attempts, work_id)
    SELECT due_at, scope_key, contract_key, 3, 1, work_id FROM done WHERE state = 'leased' ORDER BY due_at;
    DELETE FROM durable.completion_event
    """
        .formatted(jobs, perSecond);
  }

  /** Like {@link #deadJobs}, for db-scheduler: a waiting and a picked version of each task. */
  static String deadTasks(int tasks, int perSecond) {
    return """
    INSERT INTO scheduled_tasks (task_name, task_instance, task_data, execution_time, picked, last_heartbeat, version)
    SELECT 'charge', 'old-' || n, repeat('x', 13)::bytea, at, mod(n, 2) = 0, CASE WHEN mod(n, 2) = 0 THEN at END, 1
    FROM generate_series(1, 2 * %1$d) n,
      LATERAL (SELECT now() - interval '1 minute' - (%1$d - (n - 1) / 2) * interval '1 s' / %2$d AS at) t
    ORDER BY (n - 1) / 400, mod((n - 1) / 2 + (n - 1) / 16, 2), n;
    DELETE FROM scheduled_tasks
    """
        .formatted(tasks, perSecond);
  }

  /** Like {@link #ANALYZE_BUSY_JOBS}, for db-scheduler and any number of waiting tasks. */
  static String analyzeBusyTasks(int waiting) {
    return """
    INSERT INTO scheduled_tasks (task_name, task_instance, execution_time, picked, last_heartbeat, version)
    SELECT 'charge', 'busy-' || n, clock_timestamp(), n <= 10, CASE WHEN n <= 10 THEN now() END, 1
    FROM generate_series(1, 10 + %d) n;
    ANALYZE scheduled_tasks;
    DELETE FROM scheduled_tasks
    """
        .formatted(waiting);
  }

  /** Adds succeeded jobs with random keys, spread over the last 32 days. */
  static String finishedJobs(int jobs) {
    return """
    CREATE TEMPORARY TABLE past AS
    SELECT at, (left(replace(durable.first_id_at(at)::text, '-', ''), 12) || left(md5(n::text), 20))::uuid AS id
    FROM generate_series(1, %1$d) n, LATERAL (SELECT now() - interval '32 days' * (1 - n / (%1$d + 1.0)) AS at) t;
    INSERT INTO durable.work (enqueued_at, scope_key, contract_key, work_id, fingerprint, contract_name, idempotency_key, payload)
    SELECT at, scope_key, contract_key, id, fingerprint, contract_name, gen_random_uuid(), payload
    FROM past, (SELECT * FROM durable.work LIMIT 1) w;
    INSERT INTO durable.permit (granted_at, ended_at, scope_key, lease_generation, attempt, epoch_no, state, work_id, lease_owner, result)
    SELECT at, at, scope_key, 1, 1, epoch_no, state, id, lease_owner, result
    FROM past, (SELECT * FROM durable.permit WHERE state = 'applied' LIMIT 1) p;
    INSERT INTO durable.handoff (recorded_at, scope_key, handoff_id, lease_generation, work_id)
    SELECT at, scope_key, handoff_id, 1, id FROM past, (SELECT * FROM durable.handoff LIMIT 1) h;
    ANALYZE
    """
        .formatted(jobs);
  }
}
