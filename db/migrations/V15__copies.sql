-- A copy of a store sends nothing until an operator says so, and work_status notices a failover that is not recorded
-- yet (protocol section 4).
DO $$ BEGIN PERFORM durable.begin_migration('{durable.scope,durable.failover,durable.work_status}'); END $$;
SET LOCAL citus.enable_ddl_propagation = off;

ALTER TABLE durable.failover ADD is_copy boolean NOT NULL DEFAULT false;

COMMENT ON COLUMN durable.failover.is_copy IS
    'Whether the store was found to be a copy, which has paused all jobs. A rotation can find that too.';

CREATE FUNCTION durable.database_oid() RETURNS oid
    LANGUAGE plpgsql STABLE
    SET search_path = pg_catalog, pg_temp
AS
$$
BEGIN
    RETURN (SELECT oid FROM pg_database WHERE datname = current_database());
END
$$;

-- The first enqueue fills this table in the application's transaction. It has no key, so that no other enqueue waits.
CREATE TABLE durable.home
(
    database_oid oid NOT NULL DEFAULT durable.database_oid()
);

ALTER TABLE durable.home REPLICA IDENTITY FULL;

COMMENT ON TABLE durable.home IS
    'The database of the store, which differs in one that was created from a template. '
    'Empty until the store has a scope, so that tests can use a new store as their template.';

CREATE FUNCTION durable.record_home() RETURNS trigger
    LANGUAGE plpgsql
    SECURITY DEFINER
    SET search_path = pg_catalog, pg_temp
    SET enable_seqscan = on
AS
$$
BEGIN
    INSERT INTO durable.home SELECT WHERE NOT EXISTS (SELECT FROM durable.home);
    RETURN NULL;
END
$$;

CREATE TRIGGER scope_home_trg
    AFTER INSERT ON durable.scope
    FOR EACH ROW EXECUTE FUNCTION durable.record_home();

INSERT INTO durable.home SELECT WHERE EXISTS (SELECT FROM durable.scope);

-- Returns whether the store's data ends while a worker was running, more than five minutes before the given time. That
-- is how a snapshot differs from a crash: the original went on, and the workers of a crashed server soon reconnect.
-- After the last worker has stopped, or if runOnce was used since, the age of the heartbeats says nothing.
CREATE FUNCTION durable.ends_abruptly_before(instant timestamptz) RETURNS boolean
    LANGUAGE plpgsql STABLE
    SET search_path = pg_catalog, pg_temp
AS
$$
DECLARE
    max_outage constant interval := '5 minutes';

    last_heartbeat constant timestamptz := (SELECT max(heartbeat_at) FROM durable.worker);
BEGIN
    RETURN EXISTS (SELECT FROM durable.worker
                   WHERE stopped_at IS NULL AND heartbeat_at + 2 * heartbeat_interval >= last_heartbeat
                     AND last_heartbeat + heartbeat_interval < instant - max_outage)
        AND NOT EXISTS (SELECT FROM durable.worker_commit
                        WHERE commit_no = 0 AND committed_at > last_heartbeat + max_outage);
END
$$;

-- Format 1 did not fill server_start. It stays empty if the store that is being migrated looks like a snapshot.
INSERT INTO durable.server_start SELECT FROM durable.server
WHERE NOT detect_snapshots AND NOT durable.ends_abruptly_before(pg_catalog.pg_postmaster_start_time())
ON CONFLICT DO NOTHING;

-- Compares the server with what the store remembers of it. Returns the kind of failover, or null if they match. A value
-- that is or was hidden is not different. The result is 'unstored' if remember_server() has something to store.
CREATE FUNCTION durable.server_change() RETURNS text
    LANGUAGE plpgsql STABLE
    SET search_path = pg_catalog, pg_temp
    SET enable_seqscan = on
AS
$$
DECLARE
    known  record;
    actual record;
BEGIN
    IF pg_is_in_recovery() THEN
        RETURN NULL;
    END IF;
    -- PostgreSQL empties server_start when it recovers, as after a crash, from a snapshot and on a standby.
    SELECT s.system_id, s.timeline, s.table_oid, s.detect_snapshots,
           (SELECT h.database_oid FROM durable.home h LIMIT 1) AS database_oid,
           NOT EXISTS (SELECT FROM durable.server_start) AS has_recovered
    INTO STRICT known
    FROM durable.server s;
    actual := durable.server_identity();
    IF actual.system_id <> known.system_id OR actual.table_oid <> known.table_oid OR actual.timeline < known.timeline
        OR known.database_oid <> durable.database_oid() THEN
        RETURN 'copy';
    ELSIF actual.timeline > known.timeline THEN
        -- A standby was already running at the last heartbeat, however late it is promoted. A restored backup was not.
        RETURN CASE WHEN durable.ends_abruptly_before(pg_postmaster_start_time()) THEN 'copy' ELSE 'promotion' END;
    ELSIF known.has_recovered THEN
        RETURN CASE WHEN durable.ends_abruptly_before(statement_timestamp()) THEN 'copy'
                    WHEN known.detect_snapshots THEN 'restart'
                    ELSE 'unstored' END;
    ELSIF known.detect_snapshots AND known.timeline IS NULL THEN
        -- A managed service that hides the timeline might preserve server_start, so every restart counts there.
        IF NOT EXISTS (SELECT FROM durable.server_start WHERE server_started_at = pg_postmaster_start_time()) THEN
            RETURN 'restart';
        END IF;
    END IF;
    RETURN CASE WHEN (actual.system_id, actual.timeline) IS DISTINCT FROM (known.system_id, known.timeline)
                    THEN 'unstored' END;
END
$$;

-- Stores what has changed without a failover. It runs in the application's transactions, so it waits for no other.
CREATE FUNCTION durable.remember_server() RETURNS void
    LANGUAGE plpgsql
    SET search_path = pg_catalog, pg_temp
    SET enable_seqscan = on
AS
$$
DECLARE
    actual constant record := durable.server_identity();
BEGIN
    UPDATE durable.server SET system_id = actual.system_id, timeline = actual.timeline
    WHERE singleton = (SELECT s.singleton FROM durable.server s
                       WHERE (s.system_id, s.timeline) IS DISTINCT FROM (actual.system_id, actual.timeline)
                       FOR UPDATE SKIP LOCKED);
    IF FOUND THEN
        INSERT INTO durable.server_start DEFAULT VALUES ON CONFLICT DO NOTHING;
    END IF;
    INSERT INTO durable.server_start SELECT clock_timestamp() WHERE NOT EXISTS (SELECT FROM durable.server_start)
    ON CONFLICT DO NOTHING;
END
$$;

-- Returns the kind of the failover that is not recorded yet, or null. It must be STABLE: PostgreSQL does not merge a
-- view that calls a volatile function into the query around it, so a join with work_status would read every job.
CREATE OR REPLACE FUNCTION durable.pending_failover() RETURNS text
    LANGUAGE plpgsql STABLE
    SECURITY DEFINER
    SET search_path = pg_catalog, pg_temp
AS
$$
BEGIN
    RETURN nullif(durable.server_change(), 'unstored');
END
$$;

CREATE OR REPLACE FUNCTION durable.check_server() RETURNS void
    LANGUAGE plpgsql
    SECURITY DEFINER
    SET search_path = pg_catalog, pg_temp
AS
$$
DECLARE
    change constant text := durable.server_change();
BEGIN
    IF change <> 'unstored' THEN
        PERFORM durable.record_failover();
    ELSIF change = 'unstored' AND current_setting('transaction_read_only') = 'off' THEN
        PERFORM durable.remember_server();
    END IF;
END
$$;

-- Adds a failover, copies the registered workers to failover_answer and stores the server's identity. An epoch rotation
-- copies no workers, because it locks them out, so they cannot answer. If lost_since is not null, the loss interval
-- starts no later than that time.
--
-- The caller has locked the server row, or the epoch exclusively. No job is changed: workers review the jobs afterward,
-- and claim none that they have not reviewed. The pause of a copy needs no claim lock, because every claim on the copy
-- first waits for the server row.
CREATE OR REPLACE FUNCTION durable.add_failover(failover_kind text, lost_since timestamptz) RETURNS void
    LANGUAGE plpgsql
    SET search_path = pg_catalog, pg_temp
    SET enable_seqscan = on
AS
$$
DECLARE
    id       constant integer     := (SELECT coalesce(max(failover_id), 0) + 1 FROM durable.failover);
    detected constant timestamptz := clock_timestamp();
    copied   constant boolean     := (durable.server_change() = 'copy') IS TRUE;
    -- The owner may have declared synchronous replication although the former primary was not waiting for a standby.
    -- The last counter update that survived shows whether it was. If not, the declaration does not apply to a
    -- promotion.
    declared constant boolean     :=
        (SELECT s.synchronous FROM durable.server s)
            AND (failover_kind <> 'promotion'
                OR (SELECT had_standby FROM durable.worker_commit WHERE commit_no > 0
                    ORDER BY committed_at DESC, had_standby LIMIT 1) IS NOT FALSE);
BEGIN
    INSERT INTO durable.failover (failover_id, lost_after, detected_at, kind, synchronous, is_copy)
    VALUES (id, least(durable.loss_interval_start(), lost_since, detected), detected, failover_kind, declared, copied);
    INSERT INTO durable.failover_answer (failover_id, worker_id, committed_at, display_name)
    SELECT id, worker_id, committed_at, display_name FROM durable.worker_commit
    WHERE lapses_at >= (SELECT max(committed_at) FROM durable.worker_commit) AND failover_kind <> 'rotation';
    -- Delay the reviews (review_at) only if the workers can still confirm the failover, by the rules of
    -- conclude_failovers(). After a promotion, one worker that can answer is enough. After a restart, all of them must
    -- be able to answer. The row that stands for runOnce has commit_no = 0, and never answers.
    UPDATE durable.server
    SET (system_id, timeline, table_oid) = (SELECT * FROM durable.server_identity()),
        failover_no = id,
        review_at   = (SELECT detected + durable.max_answer_wait()
                       FROM durable.failover_answer JOIN durable.worker_commit USING (worker_id)
                       WHERE failover_id = id AND declared AND failover_kind IN ('promotion', 'restart')
                       HAVING CASE failover_kind WHEN 'promotion' THEN max(commit_no) ELSE min(commit_no) END > 0);
    DELETE FROM durable.server_start;
    INSERT INTO durable.server_start DEFAULT VALUES;
    IF copied THEN
        UPDATE durable.home SET database_oid = DEFAULT;
        INSERT INTO durable.pause (scope_key, provider, contract_name, paused_at, actor, reason)
        VALUES (0, '', '', detected, '(store)',
                'This database may be a copy. If it has replaced the original and lost nothing, '
                    'run fence failover no-data-loss. Otherwise follow docs/operations/recovery.md.')
        ON CONFLICT DO NOTHING;
    END IF;
END
$$;

-- Records an operator's confirmation that a failover lost no data, unless a worker contradicts it. The caller then
-- reviews the jobs. The exclusive lock waits for transactions that still assume a loss. The pause of a copy ends once
-- every copy since its start is confirmed.
CREATE OR REPLACE FUNCTION durable.confirm_no_data_loss(id integer, confirmed_by text, justification text) RETURNS void
    LANGUAGE plpgsql
    SECURITY DEFINER
    SET search_path = pg_catalog, pg_temp
AS
$$
BEGIN
    PERFORM durable.lock_exclusively(durable.epoch_lock_key(), interval '60 seconds');
    PERFORM durable.check_server();
    UPDATE durable.failover
    SET sends_intact = true, lossless = true, acknowledged_at = clock_timestamp(), actor = confirmed_by,
        reason = justification
    WHERE failover_id = id AND NOT lossless
      AND NOT EXISTS (SELECT FROM durable.failover_answer t WHERE t.failover_id = id AND NOT confirms);
    UPDATE durable.server SET review_at = NULL WHERE failover_no = id;
    DELETE FROM durable.pause p
    WHERE p.scope_key = 0 AND p.actor = '(store)'
      AND NOT EXISTS (SELECT FROM durable.failover f
                      WHERE f.is_copy AND NOT f.lossless AND f.detected_at >= p.paused_at);
END
$$;

-- The subquery runs at most once per statement, and only if a job has the effect "no".
CREATE OR REPLACE VIEW durable.work_status WITH (security_invoker = true) AS
SELECT o.scope_id AS scope, s.idempotency_key AS key, s.work_id, s.provider_key, c.name AS contract,
       upper(s.state) AS state,
       CASE WHEN s.effect = 'no' AND (SELECT durable.pending_failover() IS NOT NULL) THEN 'UNKNOWN'
            ELSE upper(s.effect) END AS effect,
       s.code, s.enqueued_at
FROM durable.work_state s
         JOIN durable.scope o ON o.scope_key = s.scope_key
         JOIN durable.contract c ON c.contract_key = s.contract_key
WHERE (o.scope_key = ANY ((SELECT nullif(current_setting('durable.scopes', true), '')::bigint[])::bigint[])) IS TRUE;

REVOKE ALL ON FUNCTION durable.database_oid, durable.record_home, durable.ends_abruptly_before,
    durable.server_change, durable.remember_server FROM PUBLIC;
REVOKE ALL ON durable.home FROM PUBLIC;
