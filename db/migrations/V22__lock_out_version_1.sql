-- Locks out the library of schema version 1. This fails while one of its workers is live, and so before the following
-- scripts have changed anything that it uses.
DO $$ BEGIN PERFORM durable.begin_migration(); END $$;
SET LOCAL citus.enable_ddl_propagation = off;

UPDATE durable.store SET min_writer_version = 2;
