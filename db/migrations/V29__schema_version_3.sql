-- Completes schema version 3. The library of version 2 keeps working.
DO $$ BEGIN PERFORM durable.begin_migration('{durable.open_conflict}'); END $$;
SET LOCAL citus.enable_ddl_propagation = off;

UPDATE durable.store SET schema_version = 3;

-- No kind of conflict needs to be hidden from version 1 anymore.
CREATE OR REPLACE VIEW durable.open_conflict AS
SELECT scope_key, work_id, entry, kind, recorded_at, work_id AS job_id, recorded_at AS opened_at
FROM durable.conflict;

COMMENT ON COLUMN durable.open_conflict.work_id IS NULL;
COMMENT ON COLUMN durable.open_conflict.recorded_at IS NULL;

COMMENT ON TABLE durable.backlog_sample IS
    'The largest sample of the backlog per time bucket. An empty contract name marks the total.';

-- Stores the current backlog of each contract, as WorkCount.isInBacklog defines it. Every worker calls this function,
-- but only the first call in each minute counts the jobs.
--
-- A store can hold many jobs that are scheduled for later, so each branch of the union uses an index that leaves most
-- of them out. The first finds the ready jobs that are due or not deferred. The second finds the deferred jobs that are
-- waiting for a retry. The third finds the blocked jobs, and the fourth those that a reconciler is checking. A job
-- whose start time (not_before) is in the future is counted only after an unsuccessful attempt, such as a 429.
CREATE OR REPLACE FUNCTION durable.sample_backlog() RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path = pg_catalog, pg_temp
    SET enable_seqscan = off
    SET jit = off
AS
$$
BEGIN
    IF NOT pg_try_advisory_xact_lock('durable.backlog_sample'::regclass::integer, 0)
        OR EXISTS (SELECT FROM durable.backlog_sample WHERE minutes = 1 AND bucket > now() - interval '1 minute') THEN
        RETURN;
    END IF;
    INSERT INTO durable.backlog_sample AS s (minutes, bucket, contract_name, jobs)
    SELECT b.minutes, b.bucket, backlog.name, backlog.jobs
    FROM (SELECT coalesce(c.name, '') AS name, coalesce(sum(d.jobs), 0) AS jobs
          FROM (SELECT contract_key, count(*) AS jobs
                FROM (SELECT x.contract_key, x.scope_key, x.work_id, x.lease_generation, x.not_before
                      FROM durable.dispatch x
                      WHERE x.state = 'ready' AND NOT x.blocked
                        AND x.failover_no = (SELECT failover_no FROM durable.server)
                        AND CASE WHEN x.due_at > x.horizon THEN x.due_at ELSE '-infinity' END <= now()
                      UNION ALL
                      SELECT x.contract_key, x.scope_key, x.work_id, x.lease_generation, x.not_before
                      FROM durable.dispatch x
                      WHERE (x.state = 'ready'
                                 AND (x.lease_generation > 0 OR x.due_at > coalesce(x.not_before, x.horizon))) IS TRUE
                        AND (NOT x.blocked
                            AND x.due_at > greatest(x.horizon, now())) IS TRUE
                      UNION ALL
                      SELECT x.contract_key, x.scope_key, x.work_id, x.lease_generation, x.not_before
                      FROM durable.dispatch x
                      WHERE x.blocked AND x.failover_no IS NOT NULL AND (x.state = 'ready') IS TRUE
                      UNION ALL
                      SELECT x.contract_key, x.scope_key, x.work_id, x.lease_generation, NULL
                      FROM durable.unfinished_work x
                      WHERE x.is_suspended AND x.status = 'checking') waiting
                WHERE (not_before > now()) IS NOT TRUE
                   OR lease_generation > 0
                    AND (SELECT true
                         FROM durable.permit p
                         WHERE p.scope_key = waiting.scope_key AND p.work_id = waiting.work_id AND p.code IS NOT NULL
                         LIMIT 1)
                GROUP BY contract_key) d
                   JOIN durable.contract c USING (contract_key)
          GROUP BY ROLLUP (c.name)) backlog,
         durable.current_bucket b
    ON CONFLICT ON CONSTRAINT backlog_sample_pk DO UPDATE SET jobs = greatest(s.jobs, excluded.jobs);
    DELETE FROM durable.backlog_sample s USING durable.current_bucket b
    WHERE s.minutes = b.minutes AND s.bucket < b.expired_before;
END
$$;
