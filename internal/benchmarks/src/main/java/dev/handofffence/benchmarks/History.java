package dev.handofffence.benchmarks;

/** SQL that gives a store a past in seconds. The store must have one real job to copy. */
final class History {

  /** Jobs arrive, are claimed and finish in groups of this size, which mixes their row versions. */
  private static final int GROUP = 50;

  private History() {}

  /** Leaves the dead rows of jobs that ran at five a second until a minute ago. */
  static String deadJobs(Contender contender, int jobs) {
    String times =
        "generate_series(1, %d) n, LATERAL (SELECT now() - interval '1 minute' - (%d - part * %1$d - n) * interval '200 ms' AS at) t"
            .formatted(GROUP, jobs);
    String steps =
        contender.isFence()
            ? """
            WITH added AS (
              INSERT INTO durable.dispatch (due_at, scope_key, contract_key, work_id)
              SELECT at, job.scope_key, job.contract_key, durable.first_id_at(at) FROM %s RETURNING ctid)
            SELECT array_agg(ctid) INTO found_rows FROM added;
            WITH leased AS (
              UPDATE durable.dispatch SET state = 'leased', lease_generation = 1, leased_at = due_at, lease_expires_at = due_at + interval '30 s'
              WHERE ctid = ANY (found_rows) RETURNING ctid)
            SELECT array_agg(ctid) INTO found_rows FROM leased;
            WITH done AS (DELETE FROM durable.dispatch WHERE ctid = ANY (found_rows) RETURNING *),
              events AS (
                INSERT INTO durable.completion_event (due_at, scope_key, contract_key, revision, attempts, work_id)
                SELECT due_at, scope_key, contract_key, 3, 1, work_id FROM done RETURNING ctid)
            SELECT array_agg(ctid) INTO found_rows FROM events;
            DELETE FROM durable.completion_event WHERE ctid = ANY (found_rows);
            """
            : """
            WITH added AS (
              INSERT INTO scheduled_tasks (task_name, task_instance, task_data, execution_time, picked, version)
              SELECT 'charge', 'old-' || part || '-' || n, 'payload', at, false, 1 FROM %s RETURNING ctid)
            SELECT array_agg(ctid) INTO found_rows FROM added;
            WITH picked AS (
              UPDATE scheduled_tasks SET picked = true, picked_by = 'host', last_heartbeat = execution_time, version = 2
              WHERE ctid = ANY (found_rows) RETURNING ctid)
            SELECT array_agg(ctid) INTO found_rows FROM picked;
            DELETE FROM scheduled_tasks WHERE ctid = ANY (found_rows);
            """;
    return """
        DO $$
        DECLARE
          job durable.work := (SELECT w FROM durable.work w LIMIT 1);
          found_rows tid[];
        BEGIN
          SET LOCAL enable_seqscan = off;
          FOR part IN 0..%d LOOP
            %s
          END LOOP;
        END $$
        """
        .formatted(jobs / GROUP - 1, steps.formatted(times));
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
        INSERT INTO durable.permit (granted_at, settled_at, scope_key, lease_generation, attempt, epoch_no, state, work_id, lease_owner, result)
        SELECT at, at, scope_key, 1, 1, epoch_no, state, id, lease_owner, result
        FROM past, (SELECT * FROM durable.permit WHERE state = 'applied' LIMIT 1) p;
        INSERT INTO durable.handoff (recorded_at, scope_key, handoff_id, lease_generation, work_id)
        SELECT at, scope_key, handoff_id, 1, id FROM past, (SELECT * FROM durable.handoff LIMIT 1) h;
        ANALYZE
        """
        .formatted(jobs);
  }
}
