-- A Flyway callback, not a migration. The first migration refuses to run on a Citus data node, but Flyway may never get
-- that far: a data node has a copy of durable.citus_anchor and no history table, so Flyway advises a baseline. This
-- callback repeats the check for a user who follows that advice.
DO
$$
    BEGIN
        IF to_regclass('pg_catalog.pg_dist_local_group') IS NOT NULL THEN
            IF EXISTS (SELECT FROM pg_catalog.pg_dist_local_group g WHERE g.groupid <> 0) THEN
                RAISE EXCEPTION 'DUR430 This server is a Citus data node. Connect to the coordinator'
                    USING ERRCODE = 'object_not_in_prerequisite_state';
            END IF;
        END IF;
    END
$$;
