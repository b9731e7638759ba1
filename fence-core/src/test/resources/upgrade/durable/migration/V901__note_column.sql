-- The next release's migration. It follows the rules in docs/internals/migrations.md.
DO $$ BEGIN PERFORM durable.begin_migration('{durable.work, durable.dispatch}'); END $$;
SET LOCAL citus.enable_ddl_propagation = off;

ALTER TABLE durable.work ADD COLUMN note text;
ALTER TABLE durable.dispatch ADD COLUMN note text;
ALTER TABLE durable.work ADD CONSTRAINT work_note_check CHECK (note <> '') NOT VALID;
