-- Completes schema version 3. The library of version 2 keeps working, and that of version 1 is locked out.
DO $$ BEGIN PERFORM durable.begin_migration(); END $$;
SET LOCAL citus.enable_ddl_propagation = off;

UPDATE durable.store SET schema_version = 3, min_writer_version = 2;
