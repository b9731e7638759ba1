-- The library of schema version 1 fails on a kind of conflict that it does not know. It finds conflicts by work_id and
-- recorded_at, so those are null for the kind amount_differs. Later versions read job_id and opened_at.
DO $$ BEGIN PERFORM durable.begin_migration('{durable.open_conflict}'); END $$;
SET LOCAL citus.enable_ddl_propagation = off;

CREATE OR REPLACE VIEW durable.open_conflict AS
SELECT scope_key, CASE WHEN kind <> 'amount_differs' THEN work_id END AS work_id, entry, kind,
       CASE WHEN kind <> 'amount_differs' THEN recorded_at END AS recorded_at,
       work_id AS job_id, recorded_at AS opened_at
FROM durable.conflict c;

COMMENT ON COLUMN durable.open_conflict.work_id IS 'Null for a kind that schema version 1 lacks. Use job_id.';
COMMENT ON COLUMN durable.open_conflict.recorded_at IS 'Null for a kind that schema version 1 lacks. Use opened_at.';
