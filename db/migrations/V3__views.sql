-- Views for polling, job state and job history.
SELECT durable.lock_exclusively(durable.epoch_lock_key(), interval '60 seconds');
SET LOCAL citus.enable_ddl_propagation = off;

-- Workers poll this view for due jobs. It reads with the owner's privileges, so it bypasses row-level security and shows all
-- scopes. For that reason, it exposes no application data.
CREATE VIEW durable.dispatch_queue AS
SELECT state, epoch_no, contract_key, scope_key, rank, due_at, lease_generation, lease_expires_at, reconcile_at, work_id,
       least(deadline_at, repeat_until) AS expires_at
FROM durable.dispatch;

COMMENT ON VIEW durable.dispatch_queue IS 'Scheduling data of unfinished jobs in all scopes, for the dispatcher role.';

CREATE VIEW durable.due_completion_event AS
SELECT scope_key, work_id, revision, contract_key, due_at, attempts
FROM durable.completion_event;

COMMENT ON VIEW durable.due_completion_event IS 'Pending completion events in all scopes, for the dispatcher role.';

CREATE VIEW durable.all_scopes AS
SELECT scope_key, scope_id, created_at, disabled_at, disabled_by, disable_reason
FROM durable.scope;

COMMENT ON VIEW durable.all_scopes IS 'Names and states of all scopes. For operators.';

CREATE VIEW durable.work_state WITH (security_invoker = true) AS
SELECT w.scope_key, w.work_id, w.contract_key, w.contract_name, w.idempotency_key, w.provider_key, w.enqueued_at,
       w.payload IS NULL AS purged,
       CASE
           WHEN d.work_id IS NULL THEN coalesce(w.final_state::text, 'succeeded')
           WHEN d.epoch_no <> (SELECT s.epoch_no FROM durable.store s) THEN 'suspended'
           WHEN d.reason = 'awaiting_outcome' AND d.due_at > pg_catalog.statement_timestamp() THEN 'pending'
           ELSE d.state::text END AS state,
       CASE
           WHEN d.epoch_no <> (SELECT s.epoch_no FROM durable.store s) AND d.state <> 'suspended' THEN 'epoch_changed'
           ELSE d.reason::text END AS reason,
       w.rejected IS TRUE AS rejected,
       coalesce(d.revision, w.revision, 0) AS revision,
       coalesce(d.attempt, (SELECT max(p.attempt) FROM durable.permit p WHERE p.scope_key = w.scope_key AND p.work_id = w.work_id),
                0) AS attempt,
       d.due_at, d.lease_generation, d.lease_owner, d.lease_expires_at,
       coalesce(d.deadline_at, w.deadline_at) AS deadline_at, coalesce(d.not_before, w.not_before) AS not_before,
       d.repeat_until, d.cancel_requested_at,
       d.ambiguous OR d.epoch_no <> (SELECT s.epoch_no FROM durable.store s) AS ambiguous, d.epoch_no, w.finished_at, w.code
FROM durable.work w
         -- OFFSET 0 forces one lookup per job. With stale statistics, a plain join can scan the whole scope.
         LEFT JOIN LATERAL (SELECT * FROM durable.dispatch d WHERE d.scope_key = w.scope_key AND d.work_id = w.work_id OFFSET 0) d ON true;

COMMENT ON VIEW durable.work_state IS
    'The state of each job: from dispatch while unfinished, then from work.final_state, where null means succeeded.';

-- The columns lease_generation and step order events that have the same time. Final states use the largest integer as their
-- lease generation, so that they sort last.
CREATE VIEW durable.work_history WITH (security_invoker = true) AS
SELECT w.scope_key, w.work_id, w.enqueued_at AS recorded_at, 0 AS lease_generation, 0 AS step, 'enqueued' AS event,
       NULL::text AS code, NULL::text AS actor, NULL::text AS reason
FROM durable.work w
WHERE w.payload IS NOT NULL
UNION ALL
SELECT p.scope_key, p.work_id, p.granted_at, p.lease_generation, 1, 'claimed', NULL, NULL, NULL
FROM durable.permit p
WHERE p.lease_owner IS NOT NULL
UNION ALL
SELECT h.scope_key, h.work_id, h.recorded_at, h.lease_generation, 1, 'handed_off', NULL, NULL, NULL
FROM durable.handoff h
UNION ALL
SELECT p.scope_key, p.work_id, p.settled_at, p.lease_generation, 2,
       CASE coalesce(p.reported_state, p.state) WHEN 'applied' THEN 'succeeded' ELSE coalesce(p.reported_state, p.state)::text END, p.code, NULL, NULL
FROM durable.permit p
WHERE p.settled_at IS NOT NULL
UNION ALL
SELECT e.scope_key, e.work_id, e.recorded_at, e.lease_generation, 3, e.event, e.code, e.actor, e.reason
FROM durable.work_event e
UNION ALL
SELECT x.scope_key, x.work_id, x.recorded_at, 0, 5, x.source || '_failed', x.exception_class, NULL, NULL
FROM durable.attempt_error x
WHERE x.source <> 'attempt'
UNION ALL
SELECT p.scope_key, p.work_id, p.resolved_at, 2147483647, 4, 'succeeded', NULL, NULL, NULL
FROM durable.permit p
WHERE p.state = 'applied'
  AND p.resolved_at IS NOT NULL
UNION ALL
SELECT w.scope_key, w.work_id, w.finished_at, 2147483647, 4, w.final_state::text, w.code, NULL, NULL
FROM durable.work w
WHERE w.final_state IS NOT NULL
  AND w.payload IS NOT NULL;

COMMENT ON VIEW durable.work_history IS
    'The history of each job, from work, permit, handoff, work_event and attempt_error. Order by recorded_at, lease_generation, step.';

-- A completion callback or reconciler is failing if one of its last two calls has an error. The view considers two calls
-- because the latest may still be running.
CREATE VIEW durable.failing_call WITH (security_invoker = true) AS
SELECT c.scope_key, c.work_id, c.contract_key, c.source, c.calls, c.due_at, x.exception_class
FROM (SELECT e.scope_key, e.work_id, e.contract_key, 'callback' AS source, e.attempts AS calls, e.due_at
      FROM durable.completion_event e
      UNION ALL
      SELECT d.scope_key, d.work_id, d.contract_key, 'reconciler', d.reconcile_count::integer, d.reconcile_at
      FROM durable.dispatch d
      WHERE d.state = 'suspended' AND d.reconcile_at IS NOT NULL) c
         LEFT JOIN LATERAL (SELECT a.exception_class
                            FROM durable.attempt_error a
                            WHERE a.scope_key = c.scope_key AND a.work_id = c.work_id AND a.source = c.source
                              AND a.number BETWEEN c.calls - 1 AND c.calls
                            ORDER BY a.slot DESC
                            LIMIT 1) x ON true
WHERE x.exception_class IS NOT NULL
   OR (c.source = 'callback' AND (c.calls > 2 OR c.due_at < pg_catalog.now() - interval '5 minutes'));

COMMENT ON VIEW durable.failing_call IS
    'Completion callbacks and reconcilers that failed recently, and callbacks that keep being claimed or are overdue.';

-- Public SQL API: applications join their tables to this view, so its column names and state values are stable.
-- It filters by scope itself, because the owner bypasses row-level security.
CREATE VIEW durable.work_status WITH (security_invoker = true) AS
SELECT o.scope_id AS scope, s.idempotency_key AS key, s.work_id, s.provider_key, c.name AS contract, upper(s.state) AS state,
       CASE
           WHEN s.state <> 'succeeded' THEN coalesce(s.code, s.reason,
               (SELECT p.code FROM durable.permit p WHERE p.scope_key = s.scope_key AND p.work_id = s.work_id AND p.code IS NOT NULL
                ORDER BY p.lease_generation DESC LIMIT 1)) END AS code,
       s.enqueued_at
FROM durable.work_state s
         JOIN durable.scope o ON o.scope_key = s.scope_key
         JOIN durable.contract c ON c.contract_key = s.contract_key
WHERE (o.scope_key = ANY ((SELECT nullif(current_setting('durable.scopes', true), '')::bigint[])::bigint[])) IS TRUE;

COMMENT ON VIEW durable.work_status IS
    'Job status for applications. Call read_scope() first, and join on scope, key and contract.';
COMMENT ON COLUMN durable.work_status.code IS 'Why the job is waiting, failed or was canceled.';

CREATE FUNCTION durable.read_scope(scope text) RETURNS void
    LANGUAGE plpgsql
    SET search_path = pg_catalog, pg_temp
AS
$$
BEGIN
    PERFORM set_config('durable.scopes', '{' || durable.scope_key(scope) || '}', true);
    IF EXISTS (SELECT FROM durable.scope s WHERE s.scope_key = durable.scope_key(scope) AND s.scope_id <> scope) THEN
        RAISE EXCEPTION 'DUR427 The scope name collides with another scope' USING ERRCODE = 'invalid_parameter_value';
    END IF;
END
$$;

COMMENT ON FUNCTION durable.read_scope(text) IS 'Makes only the given scope visible for the rest of the transaction.';

REVOKE ALL ON ALL FUNCTIONS IN SCHEMA durable FROM PUBLIC;
REVOKE ALL ON ALL TABLES IN SCHEMA durable FROM PUBLIC;
