-- A restore that a worker has proved pauses the store, and so do an epoch rotation and a snapshot of a store that uses
-- runOnce. A server that has kept running is no copy (protocol section 4). An override of one limit keeps the other.
DO $$ BEGIN PERFORM durable.begin_migration('{durable.provider_state}'); END $$;
SET LOCAL citus.enable_ddl_propagation = off;

-- Records that runOnce is in use. Such a call claims jobs, but is gone by the time it could answer a failover. One row
-- with the nil UUID stands for all of these calls. It never answers, so until it lapses, the other workers cannot
-- conclude that all registered workers have confirmed. The row is also the heartbeat of these calls, and changes at
-- most once a minute.
CREATE OR REPLACE FUNCTION durable.register_run_once() RETURNS void
    LANGUAGE plpgsql
    SECURITY DEFINER
    SET search_path = pg_catalog, pg_temp
AS
$$
DECLARE
    run_once_interval constant interval := '1 minute';
    lapse             constant interval := '26 hours';

    nobody constant uuid := '00000000-0000-0000-0000-000000000000';
BEGIN
    -- The new time would hide the age of a snapshot.
    PERFORM durable.check_server();
    INSERT INTO durable.worker_commit (worker_id, commit_no, committed_at, lapses_at, failover_no, display_name)
    SELECT nobody, 0, clock_timestamp(), clock_timestamp() + lapse, 0, 'runOnce'
    WHERE NOT EXISTS (SELECT FROM durable.worker_commit
                      WHERE worker_id = nobody AND committed_at > clock_timestamp() - run_once_interval)
    ON CONFLICT (worker_id) DO UPDATE SET (committed_at, lapses_at) = (excluded.committed_at, excluded.lapses_at);
END
$$;

-- Returns whether the store's data ends while it was in use, more than five minutes before the given time. That is how
-- a snapshot differs from a crash: the original went on, and the workers of a crashed server soon reconnect.
--
-- Only the latest user counts. A worker records that it has stopped, but nothing records the last call of runOnce. So
-- its use counts as long as the store has a job or a schedule that a later call could have run.
CREATE OR REPLACE FUNCTION durable.ends_abruptly_before(instant timestamptz) RETURNS boolean
    LANGUAGE plpgsql STABLE
    SET search_path = pg_catalog, pg_temp
AS
$$
DECLARE
    max_outage        constant interval := '5 minutes';
    run_once_interval constant interval := '1 minute';

    last_heartbeat constant timestamptz := (SELECT max(heartbeat_at) FROM durable.worker);
    last_run_once  constant timestamptz := (SELECT max(committed_at) FROM durable.worker_commit WHERE commit_no = 0);
BEGIN
    IF last_run_once > coalesce(last_heartbeat, '-infinity')
        AND last_run_once + run_once_interval < instant - max_outage THEN
        -- The caller may be the first enqueue on this server, whose own job does not count.
        IF EXISTS (SELECT FROM durable.schedule)
            OR EXISTS (SELECT FROM durable.dispatch JOIN durable.work w USING (scope_key, work_id)
                       WHERE w.enqueued_at < pg_postmaster_start_time()) THEN
            RETURN true;
        END IF;
    END IF;
    RETURN EXISTS (SELECT FROM durable.worker
                   WHERE stopped_at IS NULL AND heartbeat_at + 2 * heartbeat_interval >= last_heartbeat
                     AND last_heartbeat + heartbeat_interval < instant - max_outage)
        AND (last_run_once > last_heartbeat + max_outage) IS NOT TRUE;
END
$$;

-- Compares the server with what the store remembers of it. Returns the kind of failover, or null if they match. A value
-- that is or was hidden is not different. The result is 'unstored' if remember_server() has something to store.
CREATE OR REPLACE FUNCTION durable.server_change() RETURNS text
    LANGUAGE plpgsql STABLE
    SET search_path = pg_catalog, pg_temp
    SET enable_seqscan = on
AS
$$
DECLARE
    known            record;
    actual           record;
    has_kept_running boolean;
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
        -- If this postmaster is older than a worker's commit, only one of its processes has crashed. A promoted standby
        -- is that old too, so this holds only if the timeline is visible.
        has_kept_running := (actual.timeline = known.timeline) IS TRUE
            AND EXISTS (SELECT FROM durable.worker_commit WHERE committed_at > pg_postmaster_start_time());
        RETURN CASE WHEN NOT has_kept_running AND durable.ends_abruptly_before(statement_timestamp()) THEN 'copy'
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

-- Adds a failover, copies the registered workers to failover_answer and stores the server's identity. An epoch rotation
-- copies no workers, because it locks them out, so they cannot answer. If lost_since is not null, the loss interval
-- starts no later than that time.
--
-- The caller has locked the server row, or the epoch exclusively. No job is changed: workers review the jobs afterward,
-- and claim none that they have not reviewed. The pause takes no claim lock. Every claim on a copy first waits for the
-- server row, and one that overlaps with the report of a lost commit counts as made before it.
CREATE OR REPLACE FUNCTION durable.add_failover(failover_kind text, lost_since timestamptz) RETURNS void
    LANGUAGE plpgsql
    SET search_path = pg_catalog, pg_temp
    SET enable_seqscan = on
AS
$$
DECLARE
    id       constant integer     := (SELECT coalesce(max(failover_id), 0) + 1 FROM durable.failover);
    detected constant timestamptz := clock_timestamp();
    copied   constant boolean     := failover_kind = 'lost_commit' OR (durable.server_change() = 'copy') IS TRUE;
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
    END IF;
    -- A rotation declares a restore, also one that the store cannot see.
    IF copied OR failover_kind = 'rotation' THEN
        INSERT INTO durable.pause (scope_key, provider, contract_name, paused_at, actor, reason)
        VALUES (0, '', '', detected, '(store)',
                CASE WHEN NOT copied THEN
                        'The epoch was rotated, as after a restore. Follow docs/operations/recovery.md.'
                    WHEN failover_kind = 'lost_commit' THEN
                        'This database has lost commits, as after a restore. Follow docs/operations/recovery.md.'
                    ELSE 'This database may be a copy, or may only have crashed. If it has lost nothing and no other '
                        'copy runs, run fence failover no-data-loss. Otherwise follow docs/operations/recovery.md.'
                    END)
        ON CONFLICT DO NOTHING;
    END IF;
END
$$;

-- Records an operator's confirmation that a failover lost no data, unless a worker contradicts it. The caller then
-- reviews the jobs. The exclusive lock waits for transactions that still assume a loss. The store's own pause ends
-- once every copy and rotation since its start is confirmed.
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
                      WHERE (f.is_copy OR f.kind = 'rotation') AND NOT f.lossless AND f.detected_at >= p.paused_at);
END
$$;

-- Records that one of a worker's commits is missing from this server. known_failover is the latest failover at the time
-- of the worker's last counter update, so only a later one can have lost the commit. survived_until is the time of the
-- worker's last counter update that this server has, or null if it has none.
--
-- The latest failover explains the missing commit if it is later than known_failover and is still assumed to have lost
-- sends. A restart does not, because one that loses commits is a restore. Otherwise the function adds a failover of the
-- kind lost_commit, so that all jobs are paused and reviewed again.
CREATE OR REPLACE FUNCTION durable.contradict(worker uuid, worker_name text, known_failover integer,
                                              survived_until timestamptz)
    RETURNS void
    LANGUAGE plpgsql
    SET search_path = pg_catalog, pg_temp
AS
$$
BEGIN
    IF NOT EXISTS (SELECT FROM durable.server s JOIN durable.failover f ON f.failover_id = s.failover_no
                   WHERE f.failover_id > known_failover AND NOT f.sends_intact AND f.kind <> 'restart') THEN
        -- The loss interval starts at the surviving counter update, or earlier if the loss interval of a later failover
        -- does. If neither exists, a heartbeat is used. Workers may have written heartbeats since the loss, so it must
        -- be one from before this server started.
        PERFORM durable.add_failover('lost_commit', coalesce(
            least(survived_until, (SELECT min(lost_after) FROM durable.failover WHERE failover_id > known_failover)),
            (SELECT max(heartbeat_at) FROM durable.worker WHERE heartbeat_at < pg_postmaster_start_time()),
            (SELECT created_at FROM durable.store)));
    END IF;
    INSERT INTO durable.failover_answer (failover_id, worker_id, committed_at, confirms, display_name)
    SELECT failover_id, worker, survived_until, false, worker_name
    FROM durable.failover
    WHERE failover_id > known_failover
    ON CONFLICT (failover_id, worker_id) DO UPDATE SET confirms = false;
    UPDATE durable.server SET review_at = NULL;
END
$$;

-- Completes an override of only the concurrency or only the rate with the declared value of the other, which an
-- operator's role cannot read.
CREATE FUNCTION durable.complete_override() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path = pg_catalog, pg_temp
AS
$$
BEGIN
    SELECT coalesce(NEW.concurrency, b.concurrency, 0), coalesce(NEW.rate, b.rate, 0),
           coalesce(NEW.period, b.period, '0')
    INTO NEW.concurrency, NEW.rate, NEW.period
    FROM (SELECT) AS one LEFT JOIN durable.provider_bucket(NEW.provider, NEW.scope_key, now()) b ON true;
    RETURN NEW;
END
$$;

CREATE TRIGGER provider_state_override_trg
    BEFORE UPDATE OF concurrency, rate ON durable.provider_state
    FOR EACH ROW WHEN ((NEW.concurrency IS NULL) <> (NEW.rate IS NULL))
    EXECUTE FUNCTION durable.complete_override();

REVOKE ALL ON FUNCTION durable.complete_override FROM PUBLIC;
