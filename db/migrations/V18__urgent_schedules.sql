-- Lets workers find the schedules that must not wait behind a large number of other due schedules.
DO $$ BEGIN PERFORM durable.begin_migration('{durable.schedule, durable.schedule_queue}'); END $$;
SET LOCAL citus.enable_ddl_propagation = off;

ALTER TABLE durable.schedule ADD COLUMN urgent boolean NOT NULL DEFAULT false;

COMMENT ON COLUMN durable.schedule.urgent IS
    'Whether the next run is fired before older ones of other schedules. It is set whenever the schedule is stored or '
    'fired, and affects only the order.';

CREATE OR REPLACE VIEW durable.schedule_queue AS
SELECT r.scope_key, r.contract_name, r.contract_version, r.due_at,
       CASE WHEN r.manifest_entry IS NOT NULL THEN ARRAY [r.name, r.new_name] END AS declared_names,
       r.urgent
FROM durable.schedule r
WHERE (SELECT s.disabled_at IS NULL FROM durable.scope s WHERE s.scope_key = r.scope_key);
