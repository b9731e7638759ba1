-- Chains (protocol section 5). A job that has finished without an effect can be replaced once, which links the two.
DO $$ BEGIN PERFORM durable.begin_migration('{durable.service_grant,durable.work}'); END $$;
SET LOCAL citus.enable_ddl_propagation = off;

ALTER TABLE durable.work ADD replaces uuid, ADD replaced_by uuid, ADD earlier_effect durable.effect;

COMMENT ON COLUMN durable.work.earlier_effect IS
    'Whether an earlier job of the chain has had its effect. A doubt that only a failover has caused counts as no.';
COMMENT ON COLUMN durable.dispatch.blocked IS
    'Whether the job waits for one with the same ordering_key and a lower ordering_position, or for an earlier job of '
    'its chain.';

-- Returns whether a job that no longer exists may have had its effect with this provider key, under another contract.
-- It runs as the owner, because a fact without a scope is visible only together with its job.
CREATE FUNCTION durable.has_effect_elsewhere(job_key uuid, contract text) RETURNS boolean
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path = pg_catalog, pg_temp
    SET enable_seqscan = off
AS
$$
BEGIN
    RETURN EXISTS (SELECT FROM durable.unmatched_outcome u
                   WHERE u.provider_key = job_key AND u.kind IN ('ambiguous', 'accepted', 'applied')
                     AND contract <> ALL (string_to_array(u.contracts, ',')));
END
$$;

-- A chain loses its keys from the front, and only once all of its jobs are purged. Until then, late evidence about one
-- job, and its cancellation, must reach the later ones.
CREATE FUNCTION durable.is_needed_by_chain(job_scope bigint, job_id uuid) RETURNS boolean
    LANGUAGE plpgsql STABLE
    SET search_path = pg_catalog, pg_temp
AS
$$
DECLARE
    earlier   uuid;
    later     uuid;
    is_purged boolean := true;
BEGIN
    SELECT w.replaces, w.replaced_by INTO earlier, later
    FROM durable.work w WHERE w.scope_key = job_scope AND w.work_id = job_id;
    WHILE is_purged AND later IS NOT NULL
        LOOP
            SELECT w.payload IS NULL, w.replaced_by INTO is_purged, later
            FROM durable.work w WHERE w.scope_key = job_scope AND w.work_id = later;
        END LOOP;
    RETURN is_purged IS FALSE
        OR EXISTS (SELECT FROM durable.work w WHERE w.scope_key = job_scope AND w.work_id = earlier);
END
$$;

-- Also keeps the keys that a chain needs.
CREATE OR REPLACE FUNCTION durable.remove_expired_keys(ttl_seconds bigint, contract text, after_work uuid,
                                                       max_rows integer)
    RETURNS TABLE (last_work uuid, examined integer, removed integer)
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path = pg_catalog, pg_temp
    SET enable_sort = off
    SET jit = off
    SET enable_seqscan = off
    SET enable_bitmapscan = off
AS
$$
DECLARE
    cutoff constant timestamptz := pg_catalog.clock_timestamp() - pg_catalog.make_interval(secs => ttl_seconds);
    candidates      record;
    scopes          bigint[];
    jobs            uuid[];
BEGIN
    PERFORM durable.check_retention(ttl_seconds, 604800, max_rows);
    PERFORM pg_catalog.pg_advisory_xact_lock_shared(durable.epoch_lock_key());
    candidates := durable.retention_batch(contract, true, cutoff, after_work, max_rows);
    -- Lock before looking for conflicts, because a webhook may add one concurrently.
    SELECT array_agg(locked.scope_key), array_agg(locked.work_id) INTO scopes, jobs
    FROM (SELECT w.scope_key, w.work_id
          FROM (SELECT unnest(candidates.scopes), unnest(candidates.jobs)) k (s, id), durable.work w
          WHERE w.scope_key = ANY (ARRAY [k.s]) AND w.work_id = k.id AND w.payload IS NULL
            AND w.finished_at < cutoff
            -- The key of a weekly or monthly run ends in its period, such as @2027-W02 or @2027-01. Keep it until that
            -- period is over, or a schedule that is created again could repeat the run.
            AND (w.finished_at < now() - interval '35 days' OR w.idempotency_key !~ '@\d{4}-W?\d\d$')
              FOR NO KEY UPDATE OF w SKIP LOCKED) locked;
    SELECT array_agg(k.s), array_agg(k.id) INTO scopes, jobs
    FROM unnest(scopes, jobs) k (s, id)
    WHERE NOT EXISTS (SELECT FROM durable.conflict c WHERE c.scope_key = k.s AND c.work_id = k.id OFFSET 0)
      AND (SELECT CASE WHEN w.replaces IS NULL AND w.replaced_by IS NULL THEN true
                       ELSE NOT durable.is_needed_by_chain(k.s, k.id) END
           FROM durable.work w WHERE w.scope_key = k.s AND w.work_id = k.id);
    DELETE FROM durable.work w USING (SELECT unnest(scopes), unnest(jobs)) k (s, id)
    WHERE w.scope_key = ANY (ARRAY [k.s]) AND w.work_id = k.id;
    PERFORM durable.purge_jobs(scopes, jobs, false);
    removed := coalesce(pg_catalog.cardinality(jobs), 0);
    examined := coalesce(pg_catalog.cardinality(candidates.jobs), 0);
    last_work := candidates.last_work;
    RETURN NEXT;
END
$$;

REVOKE ALL ON FUNCTION durable.has_effect_elsewhere, durable.is_needed_by_chain FROM PUBLIC;

-- Adds these privileges to those of V5__grants.sql.
DO
$$
    BEGIN
        EXECUTE format($view$
            CREATE OR REPLACE VIEW durable.service_grant WITH (security_invoker = true) AS %s
            UNION ALL VALUES ('runtime', 'EXECUTE', NULL::text[], 'has_effect_elsewhere'),
                             ('runtime', 'UPDATE', '{replaces,replaced_by,earlier_effect}', 'work'),
                             ('operator', 'UPDATE', '{earlier_effect}', 'work')
            $view$, rtrim(pg_get_viewdef('durable.service_grant'), ';'));
    END
$$;
