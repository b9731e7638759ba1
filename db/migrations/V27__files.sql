-- Records the call of a batch, which is called a file (protocol section 8), and a lookup's answer "ruled out".
--
-- A member of a batch gets two handoff rows: that of its authorization, and the record of its file. Only the second
-- means that it may have sent. The library of schema version 2 reads either row that way, which is safe.
DO $$ BEGIN PERFORM durable.begin_migration('{durable.work_history,durable.dispatch,durable.handoff}'); END $$;
SET LOCAL citus.enable_ddl_propagation = off;

ALTER TABLE durable.handoff
    ADD COLUMN awaits_file boolean NOT NULL DEFAULT false,
    ADD COLUMN file_id     uuid,
    ADD COLUMN members     uuid[];
ALTER TABLE durable.handoff ALTER COLUMN members SET STATISTICS 0;

COMMENT ON COLUMN durable.handoff.awaits_file IS
    'Whether this is the authorization of a member of a batch, which permits no request by itself.';
COMMENT ON COLUMN durable.handoff.file_id IS
    'The file that carries the attempt. Such a row has the handoff_id 0, so that an attempt is in at most one file.';
COMMENT ON COLUMN durable.handoff.members IS
    'The jobs of the file, in the row of the first one. The file''s ID begins like that job''s, so it needs no index.';

-- The library of schema version 2 could not read a new value of lookup_result.
ALTER TABLE durable.dispatch ADD COLUMN lookup_ruled_out boolean NOT NULL DEFAULT false;

COMMENT ON COLUMN durable.dispatch.lookup_ruled_out IS
    'Whether the reconciler has answered "ruled out", if lookup_result is not_found. It affects no decision.';

-- The comment in V7__views.sql explains the columns. The event in_file has the file's ID as its code.
CREATE OR REPLACE VIEW durable.work_history WITH (security_invoker = true) AS
SELECT w.scope_key, w.work_id, w.enqueued_at AS recorded_at, 0 AS lease_generation, 0 AS step, 'enqueued' AS event,
       NULL::text AS code, NULL::text AS actor, NULL::text AS reason
FROM durable.work w
WHERE w.payload IS NOT NULL
UNION ALL
SELECT p.scope_key, p.work_id, p.granted_at, p.lease_generation, 1, 'claimed', NULL, NULL, NULL
FROM durable.permit p
WHERE p.lease_owner IS NOT NULL
  AND (SELECT w.payload IS NOT NULL FROM durable.work w WHERE w.scope_key = p.scope_key AND w.work_id = p.work_id)
UNION ALL
SELECT h.scope_key, h.work_id, h.recorded_at, h.lease_generation, 1,
       CASE WHEN h.file_id IS NULL THEN 'handed_off' ELSE 'in_file' END,
       pg_catalog.replace(h.file_id::text, '-', ''), NULL, NULL
FROM durable.handoff h
WHERE (SELECT w.payload IS NOT NULL FROM durable.work w WHERE w.scope_key = h.scope_key AND w.work_id = h.work_id)
UNION ALL
SELECT p.scope_key, p.work_id, p.ended_at, p.lease_generation, 2,
       CASE WHEN p.report = 'applied' THEN 'succeeded'
            WHEN p.report IN ('not_sent', 'rejected') THEN 'no_effect'
            ELSE 'unknown' END,
       p.code, NULL, NULL
FROM durable.permit p
WHERE p.report IS NOT NULL
  AND (SELECT w.payload IS NOT NULL FROM durable.work w WHERE w.scope_key = p.scope_key AND w.work_id = p.work_id)
UNION ALL
SELECT e.scope_key, e.work_id, e.recorded_at, e.lease_generation, 3, e.event, e.code, e.actor, e.reason
FROM durable.work_event e
UNION ALL
SELECT x.scope_key, x.work_id, x.recorded_at, 0, 5, x.source || '_failed', x.exception_class, NULL, NULL
FROM durable.attempt_error x
WHERE x.source IN ('callback', 'reconciler')
UNION ALL
SELECT p.scope_key, p.work_id, p.resolved_at, 2147483647, 4, 'succeeded',
       CASE WHEN p.report IS NULL THEN p.code END, NULL, NULL
FROM durable.permit p
WHERE p.state = 'applied'
  AND p.resolved_at IS NOT NULL
  AND (SELECT w.payload IS NOT NULL FROM durable.work w WHERE w.scope_key = p.scope_key AND w.work_id = p.work_id)
UNION ALL
SELECT w.scope_key, w.work_id, w.finished_at, 2147483647, 4, w.final_state::text, w.code, NULL, NULL
FROM durable.work w
WHERE w.final_state IS NOT NULL
  AND w.payload IS NOT NULL;
