-- A migration of the release after the next, for UpgradeTest. It ends the support for this release.
DO $$ BEGIN PERFORM durable.begin_migration(); END $$;
SET LOCAL citus.enable_ddl_propagation = off;

UPDATE durable.store SET schema_version = schema_version + 1, min_writer_version = schema_version;
