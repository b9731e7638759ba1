-- Stores why a trigger has asked for a job's review (protocol section 4).
--
-- No claim takes a job that awaits its review, and only the review decides whether the job gets a loss. Two triggers
-- ask for one: mark_repeated_jobs for a new job, and hold_spared_job for a spared job that is about to start.
DO $$ BEGIN PERFORM durable.begin_migration('{durable.dispatch}'); END $$;
SET LOCAL citus.enable_ddl_propagation = off;

ALTER TABLE durable.dispatch ADD was_spared boolean NOT NULL DEFAULT false;

COMMENT ON COLUMN durable.dispatch.was_spared IS
    'Whether the job was about to start while a failover spared it. Such a job is not new.';
COMMENT ON COLUMN durable.dispatch.enqueue_failover_no IS
    'The latest failover when a trigger asked for a review, and set failover_no to 0. The review clears it.';

CREATE OR REPLACE FUNCTION durable.hold_spared_job() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path = pg_catalog, pg_temp
    SET enable_seqscan = off
    SET jit = off
AS
$$
BEGIN
    IF (SELECT u.is_spared FROM durable.unfinished_work u
        WHERE u.scope_key = NEW.scope_key AND u.work_id = NEW.work_id) THEN
        UPDATE durable.dispatch SET failover_no = 0, enqueue_failover_no = NEW.failover_no, was_spared = true
        WHERE scope_key = NEW.scope_key AND work_id = NEW.work_id;
    END IF;
    RETURN NULL;
END
$$;

COMMENT ON FUNCTION durable.doubt_spared_job() IS
    'Only for the library of schema version 2, whose review can finish a spared job without a loss.';
