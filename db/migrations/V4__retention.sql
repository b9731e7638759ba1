-- Retention: removal through the functions below and no other way. Each call is one short transaction over a bounded
-- number of rows, of one scope, and says how far it came. Ids of Works are ordered by time: a call looks neither at what is
-- too young nor at what an earlier one has removed.
SELECT durable.lock_exclusively(durable.epoch_lock_key(), interval '60 seconds');

CREATE FUNCTION durable.first_id_at(moment timestamptz) RETURNS uuid
    LANGUAGE sql IMMUTABLE
    RETURN pg_catalog.rpad(pg_catalog.lpad(pg_catalog.to_hex((extract(epoch FROM moment) * 1000)::bigint), 12, '0'),
                           32, '0')::uuid;

COMMENT ON FUNCTION durable.first_id_at(timestamptz) IS 'The smallest id that a Work accepted at this moment can have.';

-- FORCE binds the owner as well: it sees the rows of one scope at a time.
CREATE FUNCTION durable.enter_next_scope(from_scope bigint) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path = ''
AS
$$
DECLARE
    next_scope constant bigint := (SELECT min(s.scope_key) FROM durable.scope s WHERE s.scope_key >= from_scope);
BEGIN
    PERFORM pg_catalog.set_config('durable.scopes', '{' || coalesce(next_scope::text, '') || '}', true);
    RETURN next_scope;
END
$$;

CREATE FUNCTION durable.check_retention(keep_seconds bigint, shortest bigint, max_rows integer) RETURNS void
    LANGUAGE plpgsql
    SET search_path = ''
AS
$$
BEGIN
    IF keep_seconds IS NULL OR keep_seconds < shortest THEN
        RAISE EXCEPTION 'keep_seconds must be at least %', shortest USING ERRCODE = 'invalid_parameter_value';
    END IF;
    IF max_rows IS NULL OR max_rows NOT BETWEEN 1 AND 10000 THEN
        RAISE EXCEPTION 'max_rows must be between 1 and 10000' USING ERRCODE = 'invalid_parameter_value';
    END IF;
END
$$;

-- Empties Work that ended longer ago than the window: payload, permits and events go, the identity stays.
--
-- Looks at the first scope from from_scope on, behind after_work. last_work is null when that scope is finished, and scope is
-- null behind the last one.
CREATE FUNCTION durable.remove_finished_work(keep_seconds bigint, states text[], from_scope bigint, after_work uuid,
                                             max_rows integer)
    RETURNS TABLE (scope bigint, last_work uuid, examined integer, removed integer)
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path = ''
    SET enable_seqscan = off
    SET enable_bitmapscan = off
AS
$$
DECLARE
    before_call constant  text        := coalesce(pg_catalog.current_setting('durable.scopes', true), '');
    ended_before constant timestamptz := pg_catalog.clock_timestamp() - pg_catalog.make_interval(secs => keep_seconds);
    too_young constant    uuid        := durable.first_id_at(ended_before);
    seen                  uuid[];
    locked                uuid[];
    old                   uuid[];
BEGIN
    PERFORM durable.check_retention(keep_seconds, 3600, max_rows);
    IF states IS NULL OR NOT states <@ ARRAY ['succeeded', 'failed', 'canceled'] THEN
        RAISE EXCEPTION 'Only Work that has ended can be removed' USING ERRCODE = 'invalid_parameter_value';
    END IF;
    PERFORM pg_catalog.pg_advisory_xact_lock_shared(durable.epoch_lock_key());
    scope := durable.enter_next_scope(from_scope);
    -- An applied permit is a Work that succeeded; all others that have ended say so themselves. Each part is ordered and
    -- limited by itself, so that nothing is read beyond the batch.
    seen := ARRAY((SELECT p.work_id
                   FROM durable.permit p
                   WHERE p.scope_key = scope AND p.work_id > after_work AND p.work_id < too_young AND p.state = 'applied'
                   ORDER BY p.work_id
                   LIMIT max_rows)
                  UNION ALL
                  (SELECT w.work_id
                   FROM durable.work w
                   WHERE w.scope_key = scope AND w.work_id > after_work AND w.work_id < too_young
                     AND w.final_state IS NOT NULL AND w.payload IS NOT NULL
                   ORDER BY w.work_id
                   LIMIT max_rows)
                  ORDER BY work_id
                  LIMIT max_rows);
    -- Locked first and judged afterwards: an operator may have run it again meanwhile.
    locked := ARRAY(SELECT w.work_id
                    FROM pg_catalog.unnest(seen) AS s (work_id),
                         LATERAL (SELECT x.work_id
                                  FROM durable.work x
                                  WHERE x.scope_key = scope AND x.work_id = s.work_id
                                      FOR NO KEY UPDATE SKIP LOCKED) AS w);
    old := ARRAY(SELECT w.work_id
                 FROM durable.work w
                 WHERE w.scope_key = scope
                   AND w.work_id = ANY (locked)
                   AND coalesce(w.final_state::text, 'succeeded') = ANY (states)
                   AND NOT EXISTS (SELECT FROM durable.dispatch d WHERE d.scope_key = scope AND d.work_id = w.work_id)
                   AND NOT EXISTS (SELECT FROM durable.completion_event n WHERE n.scope_key = scope AND n.work_id = w.work_id)
                   AND ended_before > (SELECT pg_catalog.max(h.recorded_at)
                                       FROM durable.work_history h
                                       WHERE h.scope_key = scope AND h.work_id = w.work_id));
    DELETE FROM durable.permit p WHERE p.scope_key = scope AND p.work_id = ANY (old);
    DELETE FROM durable.work_event e WHERE e.scope_key = scope AND e.work_id = ANY (old);
    UPDATE durable.work w SET payload = NULL WHERE w.scope_key = scope AND w.work_id = ANY (old);
    examined := pg_catalog.cardinality(seen);
    removed := pg_catalog.cardinality(old);
    last_work := CASE WHEN examined = max_rows THEN seen[max_rows] END;
    PERFORM pg_catalog.set_config('durable.scopes', before_call, true);
    RETURN NEXT;
END
$$;

-- Removes what is left of Work that was accepted longer ago than the window and is empty, and operators' commands of that
-- age. From then on the same command is a new one, so the window is a promise to those who repeat commands. Goes on as the
-- function above.
CREATE FUNCTION durable.remove_expired_keys(keep_seconds bigint, from_scope bigint, after_work uuid, max_rows integer)
    RETURNS TABLE (scope bigint, last_work uuid, examined integer, removed integer, removed_commands integer)
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path = ''
    SET enable_seqscan = off
    SET enable_bitmapscan = off
AS
$$
DECLARE
    before_call constant text        := coalesce(pg_catalog.current_setting('durable.scopes', true), '');
    used_before constant timestamptz := pg_catalog.clock_timestamp() - pg_catalog.make_interval(secs => keep_seconds);
    too_young constant   uuid        := durable.first_id_at(used_before);
    seen                 uuid[];
BEGIN
    PERFORM durable.check_retention(keep_seconds, 604800, max_rows);
    PERFORM pg_catalog.pg_advisory_xact_lock_shared(durable.epoch_lock_key());
    scope := durable.enter_next_scope(from_scope);
    seen := ARRAY(SELECT w.work_id
                  FROM durable.work w
                  WHERE w.scope_key = scope AND w.work_id > after_work AND w.work_id < too_young
                  ORDER BY w.work_id
                  LIMIT max_rows);
    DELETE
    FROM durable.work w
    WHERE w.scope_key = scope
      AND w.work_id = ANY (seen)
      AND w.payload IS NULL
      AND w.enqueued_at < used_before;
    GET DIAGNOSTICS removed = ROW_COUNT;
    DELETE
    FROM durable.operator_command c
    WHERE c.scope_key = scope
      AND c.command_id = ANY (ARRAY(SELECT x.command_id
                                    FROM durable.operator_command x
                                    WHERE x.scope_key = scope AND x.performed_at < used_before
                                    ORDER BY x.performed_at
                                    LIMIT max_rows));
    GET DIAGNOSTICS removed_commands = ROW_COUNT;
    examined := pg_catalog.cardinality(seen);
    last_work := CASE
                     WHEN examined = max_rows THEN seen[max_rows]
                     WHEN removed_commands = max_rows THEN after_work END;
    PERFORM pg_catalog.set_config('durable.scopes', before_call, true);
    RETURN NEXT;
END
$$;

-- Removes workers that were not heard of for longer than the window and hold no lease that is alive. One that comes back
-- registers again.
CREATE FUNCTION durable.remove_workers(keep_seconds bigint, max_rows integer) RETURNS integer
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path = ''
    SET enable_seqscan = off
    SET enable_bitmapscan = off
AS
$$
DECLARE
    sampled constant     timestamptz := pg_catalog.clock_timestamp();
    seen_before constant timestamptz := sampled - pg_catalog.make_interval(secs => keep_seconds);
    removed              integer;
BEGIN
    PERFORM durable.check_retention(keep_seconds, 3600, max_rows);
    PERFORM pg_catalog.pg_advisory_xact_lock_shared(durable.epoch_lock_key());
    -- The time is judged again on the row that is locked: a worker that reports just now stays.
    DELETE
    FROM durable.worker w
    WHERE w.heartbeat_at < seen_before
      AND w.worker_id IN (SELECT x.worker_id
                          FROM durable.worker x
                          WHERE x.heartbeat_at < seen_before
                            AND NOT EXISTS (SELECT
                                            FROM durable.dispatch d
                                            WHERE d.state = 'leased'
                                              AND d.lease_owner = x.worker_id
                                              AND d.lease_expires_at > sampled)
                          ORDER BY x.heartbeat_at
                          LIMIT max_rows);
    GET DIAGNOSTICS removed = ROW_COUNT;
    RETURN removed;
END
$$;

REVOKE ALL ON ALL FUNCTIONS IN SCHEMA durable FROM PUBLIC;
