-- The purge functions. Each call processes one batch in one scope and returns a cursor. Job ids are time-ordered, so a
-- range scan skips jobs that are too recent.
SELECT durable.lock_exclusively(durable.epoch_lock_key(), interval '60 seconds');

CREATE FUNCTION durable.first_id_at(instant timestamptz) RETURNS uuid
    LANGUAGE sql IMMUTABLE
    RETURN pg_catalog.rpad(pg_catalog.lpad(pg_catalog.to_hex((extract(epoch FROM instant) * 1000)::bigint), 12, '0'),
                           32, '0')::uuid;

COMMENT ON FUNCTION durable.first_id_at(timestamptz) IS 'The smallest possible id of a job enqueued at the given time.';

CREATE FUNCTION durable.check_retention(ttl_seconds bigint, min_seconds bigint, max_rows integer) RETURNS void
    LANGUAGE plpgsql
    SET search_path = pg_catalog, pg_temp
AS
$$
BEGIN
    IF ttl_seconds IS NULL OR ttl_seconds < min_seconds THEN
        RAISE EXCEPTION 'ttl_seconds must be at least %', min_seconds USING ERRCODE = 'invalid_parameter_value';
    END IF;
    IF max_rows IS NULL OR max_rows NOT BETWEEN 1 AND 10000 THEN
        RAISE EXCEPTION 'max_rows must be between 1 and 10000' USING ERRCODE = 'invalid_parameter_value';
    END IF;
END
$$;

-- Removes the payload, permits and events of jobs that finished more than ttl_seconds ago. The idempotency key is kept.
--
-- Processes the first scope whose key is at least from_scope, starting after after_work. In the result, last_work is null
-- when that scope is done, and scope is null when no scopes remain.
CREATE FUNCTION durable.remove_finished_work(ttl_seconds bigint, states text[], from_scope bigint, after_work uuid,
                                             max_rows integer)
    RETURNS TABLE (scope bigint, last_work uuid, examined integer, removed integer)
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path = pg_catalog, pg_temp
    SET enable_seqscan = off
    SET enable_bitmapscan = off
AS
$$
DECLARE
    cutoff constant       timestamptz := pg_catalog.clock_timestamp() - pg_catalog.make_interval(secs => ttl_seconds);
    cutoff_id constant    uuid        := durable.first_id_at(cutoff);
    batch                 uuid[];
    locked                uuid[];
    expired               uuid[];
BEGIN
    PERFORM durable.check_retention(ttl_seconds, 3600, max_rows);
    IF states IS NULL OR NOT states <@ ARRAY ['succeeded', 'failed', 'canceled'] THEN
        RAISE EXCEPTION 'states may contain only succeeded, failed and canceled' USING ERRCODE = 'invalid_parameter_value';
    END IF;
    PERFORM pg_catalog.pg_advisory_xact_lock_shared(durable.epoch_lock_key());
    scope := (SELECT pg_catalog.min(s.scope_key) FROM durable.scope s WHERE s.scope_key >= from_scope);
    -- Succeeded jobs have an applied permit; failed and canceled jobs have a final_state. Each branch has its own ORDER BY
    -- and LIMIT to bound the scan.
    batch := ARRAY((SELECT p.work_id
                   FROM durable.permit p
                   WHERE p.scope_key = scope AND p.work_id > after_work AND p.work_id < cutoff_id AND p.state = 'applied'
                   ORDER BY p.work_id
                   LIMIT max_rows)
                  UNION ALL
                  (SELECT w.work_id
                   FROM durable.work w
                   WHERE w.scope_key = scope AND w.work_id > after_work AND w.work_id < cutoff_id
                     AND w.final_state IS NOT NULL AND w.payload IS NOT NULL
                   ORDER BY w.work_id
                   LIMIT max_rows)
                  ORDER BY work_id
                  LIMIT max_rows);
    -- Lock before evaluating the state, because an operator may retry a job concurrently.
    locked := ARRAY(SELECT w.work_id
                    FROM pg_catalog.unnest(batch) AS s (work_id),
                         LATERAL (SELECT x.work_id
                                  FROM durable.work x
                                  WHERE x.scope_key = scope AND x.work_id = s.work_id
                                      FOR NO KEY UPDATE SKIP LOCKED) AS w);
    expired := ARRAY(SELECT w.work_id
                 FROM durable.work w
                 WHERE w.scope_key = scope
                   AND w.work_id = ANY (locked)
                   AND coalesce(w.final_state::text, 'succeeded') = ANY (states)
                   AND NOT EXISTS (SELECT FROM durable.dispatch d WHERE d.scope_key = scope AND d.work_id = w.work_id)
                   AND NOT EXISTS (SELECT FROM durable.completion_event n WHERE n.scope_key = scope AND n.work_id = w.work_id)
                   AND cutoff > (SELECT pg_catalog.max(h.recorded_at)
                                       FROM durable.work_history h
                                       WHERE h.scope_key = scope AND h.work_id = w.work_id));
    DELETE FROM durable.permit p WHERE p.scope_key = scope AND p.work_id = ANY (expired);
    DELETE FROM durable.work_event e WHERE e.scope_key = scope AND e.work_id = ANY (expired);
    UPDATE durable.work w SET payload = NULL WHERE w.scope_key = scope AND w.work_id = ANY (expired);
    examined := pg_catalog.cardinality(batch);
    removed := pg_catalog.cardinality(expired);
    last_work := CASE WHEN examined = max_rows THEN batch[max_rows] END;
    RETURN NEXT;
END
$$;

-- Removes the keys of purged jobs that were enqueued more than ttl_seconds ago, and operator commands of the same age.
-- Reusing a removed key creates a new job. The cursor works as in remove_finished_work().
CREATE FUNCTION durable.remove_expired_keys(ttl_seconds bigint, from_scope bigint, after_work uuid, max_rows integer)
    RETURNS TABLE (scope bigint, last_work uuid, examined integer, removed integer, removed_commands integer)
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path = pg_catalog, pg_temp
    SET enable_seqscan = off
    SET enable_bitmapscan = off
AS
$$
DECLARE
    cutoff constant       timestamptz := pg_catalog.clock_timestamp() - pg_catalog.make_interval(secs => ttl_seconds);
    cutoff_id constant    uuid        := durable.first_id_at(cutoff);
    batch                 uuid[];
BEGIN
    PERFORM durable.check_retention(ttl_seconds, 604800, max_rows);
    PERFORM pg_catalog.pg_advisory_xact_lock_shared(durable.epoch_lock_key());
    scope := (SELECT pg_catalog.min(s.scope_key) FROM durable.scope s WHERE s.scope_key >= from_scope);
    batch := ARRAY(SELECT w.work_id
                  FROM durable.work w
                  WHERE w.scope_key = scope AND w.work_id > after_work AND w.work_id < cutoff_id
                  ORDER BY w.work_id
                  LIMIT max_rows);
    DELETE
    FROM durable.work w
    WHERE w.scope_key = scope
      AND w.work_id = ANY (batch)
      AND w.payload IS NULL
      AND w.enqueued_at < cutoff;
    GET DIAGNOSTICS removed = ROW_COUNT;
    DELETE
    FROM durable.operator_command c
    WHERE c.scope_key = scope
      AND c.command_id = ANY (ARRAY(SELECT x.command_id
                                    FROM durable.operator_command x
                                    WHERE x.scope_key = scope AND x.performed_at < cutoff
                                    ORDER BY x.performed_at
                                    LIMIT max_rows));
    GET DIAGNOSTICS removed_commands = ROW_COUNT;
    examined := pg_catalog.cardinality(batch);
    last_work := CASE
                     WHEN examined = max_rows THEN batch[max_rows]
                     WHEN removed_commands = max_rows THEN after_work END;
    RETURN NEXT;
END
$$;

-- Removes workers that have sent no heartbeat for ttl_seconds and hold no live lease. A worker that returns registers
-- again.
CREATE FUNCTION durable.remove_workers(ttl_seconds bigint, max_rows integer) RETURNS integer
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path = pg_catalog, pg_temp
    SET enable_seqscan = off
    SET enable_bitmapscan = off
AS
$$
DECLARE
    checked_at constant timestamptz := pg_catalog.clock_timestamp();
    cutoff constant     timestamptz := checked_at - pg_catalog.make_interval(secs => ttl_seconds);
    removed             integer;
BEGIN
    PERFORM durable.check_retention(ttl_seconds, 3600, max_rows);
    PERFORM pg_catalog.pg_advisory_xact_lock_shared(durable.epoch_lock_key());
    -- The outer condition is rechecked on the locked row, so a concurrent heartbeat keeps the worker.
    DELETE
    FROM durable.worker w
    WHERE w.heartbeat_at < cutoff
      AND w.worker_id IN (SELECT x.worker_id
                          FROM durable.worker x
                          WHERE x.heartbeat_at < cutoff
                            AND NOT EXISTS (SELECT
                                            FROM durable.dispatch d
                                            WHERE d.state = 'leased'
                                              AND d.lease_owner = x.worker_id
                                              AND d.lease_expires_at > checked_at)
                          ORDER BY x.heartbeat_at
                          LIMIT max_rows);
    GET DIAGNOSTICS removed = ROW_COUNT;
    RETURN removed;
END
$$;

REVOKE ALL ON ALL FUNCTIONS IN SCHEMA durable FROM PUBLIC;
