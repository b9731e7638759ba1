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
