-- A line of a settlement report without a job keeps its amount in the column result, which every version encrypts and
-- deletes as application data. No contract has this result format, so the amount never becomes a job's result.
DO $$ BEGIN PERFORM durable.begin_migration('{durable.open_foreign_operation}'); END $$;
SET LOCAL citus.enable_ddl_propagation = off;

CREATE OR REPLACE VIEW durable.open_foreign_operation AS
SELECT (SELECT s.scope_id FROM durable.scope s WHERE s.scope_key = u.scope_key) AS scope_id, u.id, u.source, u.kind,
       u.code, u.reference, u.provider_key, u.contracts, u.recorded_at,
       CASE WHEN u.result_format = '(amount)' THEN u.result END AS amount
FROM durable.unmatched_outcome u
WHERE u.acknowledged_at IS NULL
  AND (u.provider_key IS NOT NULL OR u.source = 'settlement'
           OR u.recorded_at <= pg_catalog.now() - interval '1 minute') IS TRUE;

COMMENT ON COLUMN durable.open_foreign_operation.amount IS
    'The amount that a settlement report has booked, in the stored form of a result.';
