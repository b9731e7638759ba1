-- Citus support (docs/integrations/citus.md). The store stays on the coordinator. Without Citus, no trigger is
-- installed.
-- A migration that adds a table with a scope_key column must end by calling configure_citus().
DO $$ BEGIN PERFORM durable.lock_exclusively(durable.epoch_lock_key(), interval '60 seconds'); END $$;
SET LOCAL citus.enable_ddl_propagation = off;

-- Makes Citus use two-phase commit for a transaction that writes to both the store and a data node. Citus does not
-- track writes to local tables such as the store's. If only one data node is involved, it would commit there first, and
-- a crash could lose the store's part. The trigger therefore runs an empty DELETE on citus_anchor, a table on the
-- coordinator that Citus does track.
CREATE FUNCTION durable.citus_use_two_phase_commit() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path = pg_catalog, pg_temp
AS
$$
BEGIN
    IF current_setting('durable.two_phase', true) IS DISTINCT FROM 'on' THEN
        DELETE FROM durable.citus_anchor WHERE false;
        PERFORM set_config('durable.two_phase', 'on', true);
    END IF;
    -- The data nodes must not commit before the coordinator's commit is on disk.
    IF current_setting('synchronous_commit') = 'off' THEN
        PERFORM set_config('synchronous_commit', 'on', true);
    END IF;
    RETURN NULL;
END
$$;

-- Records the shard placements before a handoff callback or completion callback, so that citus_check_locks() can detect
-- a change. It stores a version, the highest placement ID and the sum of all IDs. Moving or splitting a shard replaces
-- its placement with new ones that have higher IDs. The sum of the IDs up to the recorded maximum then changes.
--
-- Computing the sum reads every placement, so both functions skip it while the version stays the same. The version
-- consists of the sequence of placement IDs, which every move and split advances, and the row versions of pg_dist_node,
-- because removing a node removes its copies of reference tables. Dropping a table needs no detection: it waits for the
-- callbacks that use the table.
--
-- The statement that fires this trigger may have disabled sequential scans. The function enables them again, because
-- the high estimated cost of a disabled scan would cause JIT compilation.
CREATE FUNCTION durable.citus_record_placements() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path = pg_catalog, pg_temp
    SET enable_seqscan = on
AS
$$
DECLARE
    recorded text[];
    version  text;
BEGIN
    IF current_setting('durable.placements', true) <> '' THEN
        RETURN NULL;
    END IF;
    recorded := nullif(current_setting('durable.checked_placements', true), '');
    SELECT concat(s.last_value, s.is_called, ARRAY(SELECT n.xmin FROM pg_dist_node n))
    INTO version
    FROM pg_dist_placement_placementid_seq s;
    IF version IS DISTINCT FROM recorded[1] THEN
        -- A transaction that has taken a placement ID locks the sequence until it ends. Its commit will not change the
        -- version again, so the version is unusable until then.
        IF EXISTS (SELECT FROM pg_locks l JOIN pg_database d ON d.oid = l.database AND d.datname = current_database()
                   WHERE l.relation = 'pg_dist_placement_placementid_seq'::regclass
                     AND l.mode = 'RowExclusiveLock') THEN
            version := NULL;
        END IF;
        SELECT ARRAY [version, max(p.placementid)::text, sum(p.placementid)::text]
        INTO recorded
        FROM pg_dist_placement p;
        -- Fail if a shard move has committed but still holds its locks, because queries are still routed to the old
        -- placement.
        IF EXISTS (SELECT FROM pg_locks l JOIN pg_dist_placement p ON p.xmin = l.transactionid
                   WHERE l.pid <> pg_backend_pid()) THEN
            RAISE EXCEPTION 'A change of Citus shard placements is still committing'
                USING ERRCODE = 'serialization_failure', HINT = 'Retry the transaction.';
        END IF;
        PERFORM set_config('durable.checked_placements', recorded::text, false);
    END IF;
    PERFORM set_config('durable.placements', recorded::text, true);
    RETURN NULL;
END
$$;

-- Fails the commit if the callback may have lost its row locks on a data node, through a restart or a shard move. Citus
-- itself does not notice this if the callback locked rows without changing them.
CREATE FUNCTION durable.citus_check_locks() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path = pg_catalog, pg_temp
    SET enable_seqscan = on
AS
$$
DECLARE
    recorded constant text[] := nullif(current_setting('durable.placements', true), '');
BEGIN
    IF recorded IS NULL THEN
        RETURN NULL; -- already checked for another row
    END IF;
    -- Test the connections to the data nodes. A block with an EXCEPTION clause creates a savepoint on each node in the
    -- transaction, and that fails if the node has restarted.
    BEGIN
        PERFORM set_config('durable.placements', '', true);
    EXCEPTION
        WHEN connection_failure THEN RAISE;
    END;
    IF recorded[1] = (SELECT concat(s.last_value, s.is_called, ARRAY(SELECT n.xmin FROM pg_dist_node n))
                      FROM pg_dist_placement_placementid_seq s) THEN
        RETURN NULL;
    END IF;
    IF recorded[3]::numeric IS DISTINCT FROM (SELECT sum(p.placementid)
                                              FROM pg_dist_placement p
                                              WHERE p.placementid <= recorded[2]::bigint) THEN
        RAISE EXCEPTION 'A Citus shard was moved, split or dropped during the callback, so its row locks may be lost'
            USING ERRCODE = 'serialization_failure', HINT = 'Retry the transaction.';
    END IF;
    RETURN NULL;
END
$$;

-- Returns the statements that create the missing triggers, as a JSON object keyed by "trigger on table".
CREATE FUNCTION durable.citus_missing_triggers() RETURNS jsonb
    LANGUAGE sql STABLE
    SET search_path = pg_catalog, pg_temp
AS
$$
SELECT jsonb_object_agg(t.name || '_trg on ' || c.relname,
                        format(t.ddl || ' EXECUTE FUNCTION durable.%1$s()', t.name, t.event, c.oid::regclass))
FROM pg_class c
         LEFT JOIN (VALUES ('handoff', 'INSERT'), ('completion_event', 'DELETE')) AS callback (relname, event)
                   USING (relname),
     LATERAL (VALUES ('citus_use_two_phase_commit', 'INSERT OR UPDATE OR DELETE',
                      'CREATE TRIGGER %s_trg BEFORE %s ON %s'),
                     ('citus_record_placements', callback.event, 'CREATE TRIGGER %s_trg BEFORE %s ON %s'),
                     ('citus_check_locks', callback.event,
                      'CREATE CONSTRAINT TRIGGER %s_trg AFTER %s ON %s INITIALLY DEFERRED FOR EACH ROW'))
         AS t (name, event, ddl)
WHERE c.relnamespace = 'durable'::regnamespace
  AND c.relname = ANY (durable.tables_with('scope_key'))
  AND t.event IS NOT NULL
  AND NOT EXISTS (SELECT FROM pg_trigger g WHERE g.tgrelid = c.oid AND g.tgname = t.name || '_trg')
$$;

-- Returns the problems of the Citus setup, for integrity_problems(). If even_if_unused is false, an incomplete setup is
-- reported only once Citus manages a table. Workers pass false, so that merely installing the extension does not stop
-- them.
CREATE FUNCTION durable.citus_problems(even_if_unused boolean) RETURNS text[]
    LANGUAGE plpgsql STABLE
    SET search_path = pg_catalog, pg_temp
AS
$$
DECLARE
    anchor constant regclass := to_regclass('durable.citus_anchor');
BEGIN
    IF NOT EXISTS (SELECT FROM pg_extension e WHERE e.extname = 'citus') THEN
        RETURN ARRAY(SELECT 'Citus: the store is configured for it, but the extension is missing'
                     WHERE anchor IS NOT NULL);
    END IF;
    RETURN ARRAY(SELECT 'Citus: ' || found.problem
                 FROM (SELECT 'the coordinator is not registered with citus_set_coordinator_host()'
                       FROM pg_dist_node n
                       HAVING min(n.groupid) > 0
                       UNION ALL
                       SELECT 'durable.citus_anchor is missing from its metadata, so a crash can lose jobs'
                       WHERE NOT EXISTS (SELECT FROM pg_dist_partition p WHERE p.logicalrelid = anchor)
                       UNION ALL
                       SELECT 'triggers are missing: ' || string_agg(t.name, ', ' ORDER BY t.name)
                       FROM jsonb_object_keys(durable.citus_missing_triggers()) AS t (name)
                       UNION ALL
                       SELECT p.logicalrelid || ' must be a local table; call undistribute_table()'
                       FROM pg_dist_partition p JOIN pg_class c ON c.oid = p.logicalrelid
                       WHERE c.relnamespace = 'durable'::regnamespace
                         AND c.relname <> 'citus_anchor') AS found (problem)
                 WHERE found.problem IS NOT NULL AND (even_if_unused OR EXISTS (SELECT FROM pg_dist_partition)));
END
$$;

CREATE FUNCTION durable.configure_citus() RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path = pg_catalog, pg_temp
AS
$$
DECLARE
    propagation constant text := current_setting('citus.enable_ddl_propagation', true);
    ddl                  text;
BEGIN
    IF durable.citus_problems(true) = '{}' THEN
        RETURN;
    END IF;
    PERFORM durable.lock_exclusively(durable.epoch_lock_key(), interval '60 seconds');
    IF NOT EXISTS (SELECT FROM pg_extension e WHERE e.extname = 'citus') THEN
        FOR ddl IN SELECT format('DROP TRIGGER %I ON %s', g.tgname, c.oid::regclass)
                   FROM pg_trigger g JOIN pg_class c ON c.oid = g.tgrelid
                   WHERE c.relnamespace = 'durable'::regnamespace AND g.tgname ^@ 'citus_'
            LOOP
                EXECUTE ddl;
            END LOOP;
        DROP TABLE IF EXISTS durable.citus_anchor;
        RETURN;
    END IF;

    IF (SELECT min(n.groupid) FROM pg_dist_node n) > 0 THEN
        RAISE EXCEPTION 'The Citus coordinator is not registered. Call citus_set_coordinator_host(), then deploy again'
            USING ERRCODE = 'object_not_in_prerequisite_state';
    END IF;
    IF NOT EXISTS (SELECT FROM pg_dist_partition p WHERE p.logicalrelid = to_regclass('durable.citus_anchor')) THEN
        IF NOT (SELECT r.rolcanlogin FROM pg_roles r WHERE r.rolname = current_user) THEN
            RAISE EXCEPTION 'Citus connects to its data nodes as the owner. '
                            'Run ALTER ROLE % LOGIN on every node, then deploy again',
                quote_ident(current_user) USING ERRCODE = 'object_not_in_prerequisite_state';
        END IF;
        PERFORM set_config('citus.enable_ddl_propagation', 'off', true);
        CREATE TABLE IF NOT EXISTS durable.citus_anchor (id integer CONSTRAINT citus_anchor_pk PRIMARY KEY);
        REVOKE ALL ON durable.citus_anchor FROM PUBLIC;
        PERFORM set_config('citus.enable_ddl_propagation', 'on', true);
        PERFORM citus_add_local_table_to_metadata('durable.citus_anchor');
        PERFORM set_config('citus.enable_ddl_propagation', propagation, true);
    END IF;
    FOR ddl IN SELECT t.value FROM jsonb_each_text(durable.citus_missing_triggers()) t
        LOOP
            EXECUTE ddl;
        END LOOP;
END
$$;

COMMENT ON FUNCTION durable.configure_citus() IS
    'Installs the triggers that Citus requires, or removes them if the extension is absent. Idempotent.';

REVOKE ALL ON ALL FUNCTIONS IN SCHEMA durable FROM PUBLIC;

DO $$ BEGIN PERFORM durable.configure_citus(); END $$;
