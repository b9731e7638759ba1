-- Holds the jobs that a failover has spared, until it is acknowledged (protocol section 4).
--
-- A job that is not due gets no loss in its review, so that future jobs need no operator. But a lost command may have
-- brought it forward, so it must be neither sent nor reported as unsent before the provider's record has been applied.
-- The library of schema version 1 does not know that. The triggers therefore make such a job await another review, in
-- which every version adds the loss.
DO $$ BEGIN PERFORM durable.begin_migration('{durable.unfinished_work,durable.work,durable.dispatch}'); END $$;
SET LOCAL citus.enable_ddl_propagation = off;

-- The comment in V7__views.sql explains the other columns.
CREATE OR REPLACE VIEW durable.unfinished_work WITH (security_invoker = true) AS
SELECT d.scope_key, d.work_id, d.contract_key,
       s.state,
       CASE
           WHEN s.state = 'leased' THEN 'running'
           WHEN s.state = 'suspended' THEN CASE WHEN k.is_checking THEN 'checking' ELSE 'needs_decision' END
           WHEN s.state <> 'ready' THEN s.state
           WHEN d.not_before > pg_catalog.statement_timestamp() THEN 'scheduled'
           WHEN d.blocked THEN 'blocked'
           WHEN d.attempt > 0 OR d.due_at > pg_catalog.statement_timestamp() THEN 'retrying'
           ELSE 'queued' END AS status,
       CASE
           WHEN s.state = 'suspended' AND k.is_checking IS NOT TRUE THEN true
           WHEN s.state = 'leased' AND d.lease_expires_at < pg_catalog.statement_timestamp() - interval '5 minutes'
               THEN true
           WHEN s.state IN ('ready', 'leased') AND d.decode_failure_count >= 10 THEN true
           -- The job may be what kills its workers.
           WHEN s.state <> 'pending' AND d.lost_lease_count >= 5 THEN true
           -- Throttling, snoozes and probes consume no retry budget, so they could repeat forever.
           WHEN s.state <> 'pending' AND d.lease_generation >= 25
               THEN (SELECT count(*) = 25
                                AND min(p.granted_at) - durable.simulated_since(min(p.granted_at))
                                    < pg_catalog.statement_timestamp() - interval '24 hours'
                     FROM (SELECT p.granted_at
                           FROM durable.permit p
                           WHERE p.scope_key = d.scope_key AND p.work_id = d.work_id
                           ORDER BY p.lease_generation LIMIT 25) p)
           ELSE false END AS needs_attention,
       CASE WHEN d.reconcile_at IS NOT NULL THEN k.next_lookup_at END AS next_lookup_at,
       d.looked_up_at, d.lookup_result, d.awaited_worker,
       d.state = 'suspended' AS is_suspended, -- the predicate of dispatch_suspended_idx
       d.reason::text AS reason,
       CASE WHEN d.effect = 'no' AND (d.state = 'leased' OR l.awaits_review OR h.is_spared) THEN 'unknown'
            ELSE d.effect::text END AS effect,
       d.effect = 'unknown' OR d.effect = 'no' AND (l.awaits_review OR h.is_spared) AS ambiguous,
       (d.state <> 'leased' AND d.failover_no = t.failover_no AND d.failover_id IS NULL) IS TRUE AS is_current,
       CASE
           WHEN d.effect = 'no' AND d.failover_no < t.lossy_failover_no THEN t.lossy_failover_no
           WHEN d.effect = 'unknown' THEN d.failover_id END AS failover_id,
       d.revision + 1000 * (t.failover_no - coalesce(d.enqueue_failover_no, d.failover_no)) AS revision,
       d.rejected, d.reference, d.attempt, d.due_at, d.lease_generation, d.lease_owner, d.leased_at,
       d.lease_expires_at, d.deadline_at, d.not_before, d.repeat_until, d.cancel_requested_at, d.blocked, h.is_spared
FROM durable.dispatch d,
     durable.latest_failover t,
     LATERAL (SELECT CASE
                         WHEN d.reason = 'awaiting_outcome' AND d.due_at > pg_catalog.statement_timestamp()
                             THEN 'pending'
                         ELSE d.state::text END AS state) s,
     LATERAL (SELECT (SELECT c.name FROM durable.contract c WHERE c.contract_key = d.contract_key) AS name) n,
     LATERAL (SELECT (SELECT d.reconcile_at FROM durable.reconciler r WHERE r.contract_name = n.name) AS next_lookup_at,
                     (d.reason IN ('reconciliation_required', 'ambiguous_outcome')
                         -- The outcome of a pending job is overdue. The job needs no person until a lookup after the
                         -- timeout has got an answer from the provider that did not resolve it.
                         OR d.reason = 'awaiting_outcome'
                          AND (d.looked_up_at >= d.due_at AND d.lookup_result IN ('found', 'not_found')) IS NOT TRUE)
                         AND d.reconcile_at IS NOT NULL
                         AND (SELECT d.due_at + coalesce(r.lookup_delay, '0') + interval '6 hours'
                                         > pg_catalog.statement_timestamp()
                                     -- Without a bound, no further empty lookup can resolve the job.
                                     AND (r.lookup_delay IS NULL AND d.lookup_result = 'not_found'
                                         AND d.looked_up_at >= d.due_at) IS NOT TRUE
                              FROM durable.reconciler r
                              WHERE r.contract_name = n.name) AS is_checking) k,
     LATERAL (SELECT (d.failover_no < t.lossy_failover_no) IS TRUE AS awaits_review) l,
     LATERAL (SELECT (SELECT max(f.failover_id)
                      FROM durable.failover f
                      WHERE NOT f.sends_intact AND f.acknowledged_at IS NULL) AS failover_id) u,
     LATERAL (SELECT CASE
                         WHEN d.state <> 'ready' OR d.lease_generation > 0 OR u.failover_id IS NULL THEN false
                         ELSE (SELECT true
                               FROM durable.outcome o
                               WHERE o.scope_key = d.scope_key AND o.work_id = d.work_id
                                 AND o.failover_id = u.failover_id
                               LIMIT 1) IS NULL END AS is_spared) h;

COMMENT ON COLUMN durable.unfinished_work.is_spared IS
    'Whether the job was never claimed, and has no loss for the latest lossy failover that is unacknowledged.';

-- Marks a spared job like one that may repeat a lost job, so that no claim takes it before its next review.
CREATE FUNCTION durable.hold_spared_job() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path = pg_catalog, pg_temp
    SET enable_seqscan = off
    SET jit = off
AS
$$
BEGIN
    IF (SELECT u.is_spared FROM durable.unfinished_work u
        WHERE u.scope_key = NEW.scope_key AND u.work_id = NEW.work_id) THEN
        UPDATE durable.dispatch SET failover_no = 0, enqueue_failover_no = NEW.failover_no
        WHERE scope_key = NEW.scope_key AND work_id = NEW.work_id;
    END IF;
    RETURN NULL;
END
$$;

-- A claim takes only a job that is reviewed and not deferred, so this trigger fires whenever a job becomes both. It
-- skips a change that adds a loss, because that change writes the loss only after the dispatch row.
CREATE TRIGGER dispatch_hold_spared_trg
    AFTER UPDATE OF failover_no, horizon ON durable.dispatch
    FOR EACH ROW WHEN (NEW.failover_no > 0 AND NEW.lease_generation = 0 AND NEW.due_at <= NEW.horizon
        AND NEW.lost_generation IS NOT DISTINCT FROM OLD.lost_generation)
    EXECUTE FUNCTION durable.hold_spared_job();

-- Takes back the review of a spared job that has finished without a loss, as when it was canceled. Readers then show
-- its effect as unknown, and a retry adds the loss.
CREATE FUNCTION durable.doubt_spared_job() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path = pg_catalog, pg_temp
    SET enable_seqscan = off
    SET jit = off
AS
$$
DECLARE
    latest constant integer :=
        (SELECT max(failover_id) FROM durable.failover WHERE NOT sends_intact AND acknowledged_at IS NULL);
BEGIN
    UPDATE durable.work w SET failover_no = latest - 1
    WHERE w.scope_key = NEW.scope_key AND w.work_id = NEW.work_id AND w.failover_no >= latest
      AND NOT EXISTS (SELECT FROM durable.permit p WHERE p.scope_key = NEW.scope_key AND p.work_id = NEW.work_id)
      AND NOT EXISTS (SELECT FROM durable.outcome o
                      WHERE o.scope_key = NEW.scope_key AND o.work_id = NEW.work_id AND o.failover_id = latest);
    RETURN NULL;
END
$$;

-- Deferred, because a change writes its losses after the work row.
CREATE CONSTRAINT TRIGGER work_doubt_spared_trg
    AFTER UPDATE OF effect ON durable.work INITIALLY DEFERRED
    FOR EACH ROW WHEN (NEW.failover_no > 0 AND OLD.effect IS NULL AND NEW.effect = 'no')
    EXECUTE FUNCTION durable.doubt_spared_job();

REVOKE ALL ON FUNCTION durable.hold_spared_job, durable.doubt_spared_job FROM PUBLIC;
