DO $$ BEGIN PERFORM durable.begin_migration('{durable.all_schedules}'); END $$;
SET LOCAL citus.enable_ddl_propagation = off;

-- Shows operators a run that was requested, and that no worker has enqueued yet.
-- The scope's key lets an index find a schedule.
CREATE OR REPLACE VIEW durable.all_schedules AS
SELECT s.scope_id, coalesce(r.new_name, r.name) AS name, r.contract_name, r.expression, r.zone,
       r.manifest_entry IS NOT NULL AS declared, r.paused, r.next_at, r.due_at,
       NOT r.paused AND r.next_at < now() + r.clock_offset - interval '1 minute' AS overdue,
       r.last_run_at, r.last_work_id, r.skipped_runs, r.last_skipped_at, r.error, r.warning,
       now() + r.clock_offset AS read_at, r.run_requested_at, r.scope_key
FROM durable.schedule r
         JOIN durable.scope s USING (scope_key)
WHERE s.disabled_at IS NULL;
