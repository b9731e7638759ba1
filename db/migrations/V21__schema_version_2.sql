-- Completes schema version 2. The library of version 1 keeps working.
DO $$ BEGIN PERFORM durable.begin_migration(); END $$;
SET LOCAL citus.enable_ddl_propagation = off;

UPDATE durable.store SET schema_version = 2;
