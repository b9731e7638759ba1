-- Runs outside a transaction. An interrupted build leaves an invalid index behind.
DROP INDEX CONCURRENTLY IF EXISTS durable.work_note_idx;
CREATE INDEX CONCURRENTLY work_note_idx ON durable.work (scope_key, note) WHERE note IS NOT NULL;
