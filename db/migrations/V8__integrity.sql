-- Finds damage that causes empty results instead of errors: row-level security that hides the queue, and partial
-- copies.
SELECT durable.lock_exclusively(durable.epoch_lock_key(), interval '60 seconds');
SET LOCAL citus.enable_ddl_propagation = off;

-- Returns a description of each problem found. If full_scan is false, the function reads only the system catalog and 50
-- unfinished jobs, which is cheap enough for workers to do regularly.
CREATE FUNCTION durable.integrity_problems(full_scan boolean) RETURNS text[]
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path = pg_catalog, pg_temp
    SET plan_cache_mode = force_custom_plan
    SET jit = off
AS
$$
DECLARE
    table_owner constant oid := (SELECT c.relowner FROM pg_class c WHERE c.oid = 'durable.dispatch'::regclass);
    problems             text[];
BEGIN
    problems := ARRAY(SELECT c.relname || ': ' || p.problem
                      FROM pg_class c,
                           LATERAL (VALUES ('row-level security is forced on the owner', c.relforcerowsecurity),
                                           ('its row-level security policy is missing',
                                            c.relname IN ('scope', 'work', 'dispatch', 'permit', 'completion_event')
                                                AND NOT EXISTS (SELECT FROM pg_policy y WHERE y.polrelid = c.oid)),
                                           ('its owner does not own the tables',
                                            c.relkind = 'v' AND NOT pg_has_role(c.relowner, table_owner, 'USAGE')))
                               AS p (problem, applies)
                      WHERE c.relnamespace = 'durable'::regnamespace AND p.applies
                      ORDER BY 1) || durable.citus_problems(full_scan);
    IF problems <> '{}' THEN
        RETURN problems; -- hidden rows would be reported as missing
    END IF;
    -- Find jobs whose work, scope or contract row is missing. These are scalar subqueries, because PostgreSQL may scan
    -- the whole table for an EXISTS.
    problems := ARRAY(SELECT DISTINCT p.parent || ': rows are missing'
                      FROM ((SELECT d.scope_key, d.work_id, d.contract_key
                             FROM durable.dispatch d
                             LIMIT CASE WHEN NOT full_scan THEN 50 END)
                            UNION ALL
                            SELECT DISTINCT w.scope_key, NULL::uuid, w.contract_key
                            FROM durable.work w
                            WHERE full_scan) j,
                           LATERAL (VALUES ('work', j.work_id IS NULL OR
                                                    (SELECT true
                                                     FROM durable.work w
                                                     WHERE w.scope_key = j.scope_key AND w.work_id = j.work_id)),
                                           ('scope',
                                            (SELECT true FROM durable.scope s WHERE s.scope_key = j.scope_key)),
                                           ('contract',
                                            (SELECT true
                                             FROM durable.contract c
                                             WHERE c.contract_key = j.contract_key)))
                               AS p (parent, present)
                      WHERE p.present IS NULL
                      ORDER BY 1);
    IF problems <> '{}' OR NOT full_scan THEN
        RETURN problems;
    END IF;
    IF EXISTS (SELECT FROM durable.permit p
               WHERE NOT EXISTS (SELECT FROM durable.work w
                                 WHERE w.scope_key = p.scope_key AND w.work_id = p.work_id)) THEN
        problems := array_append(problems, 'work: rows are missing');
    END IF;
    -- Find jobs that have no final state, no dispatch row and no applied permit. Their state is unknown.
    IF EXISTS (SELECT FROM durable.work w
               WHERE w.final_state IS NULL AND w.payload IS NOT NULL
                 AND NOT EXISTS (SELECT FROM durable.dispatch d
                                 WHERE d.scope_key = w.scope_key AND d.work_id = w.work_id)
                 AND NOT EXISTS (SELECT FROM durable.permit p
                                 WHERE p.scope_key = w.scope_key AND p.work_id = w.work_id
                                   AND p.state = 'applied')) THEN
        problems := array_append(problems, 'dispatch or permit: rows are missing');
    END IF;
    -- Logical replication does not copy sequences.
    IF (SELECT max(e.entry) FROM durable.work_event e)
        >= (SELECT s.last_value + s.is_called::integer FROM durable.work_event_entry_seq s) THEN
        problems := array_append(problems, 'work_event_entry_seq: the sequence is behind its table');
    END IF;
    RETURN problems;
END
$$;

REVOKE ALL ON ALL FUNCTIONS IN SCHEMA durable FROM PUBLIC;
