DO $$ BEGIN PERFORM durable.begin_migration(); END $$;
SET LOCAL citus.enable_ddl_propagation = off;

UPDATE durable.store SET schema_version = schema_version + 1;
