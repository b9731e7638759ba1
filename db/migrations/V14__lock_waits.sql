-- Lets migrations and operators get an exclusive lock under steady traffic.
--
-- A request for an exclusive lock blocks all new requests, so it waits only 200 ms and is then repeated. If
-- transactions overlap and last longer than that, one of them always outlasts the request. Both functions therefore
-- watch the transactions that were in their way. If these have ended and others have taken their place, the next
-- request waits twice as long. If one of them stays, as a backup does, waiting longer would only delay the queue.
--
-- The longest request is the setting durable.max_lock_wait. Its default is below the lock_timeout of two seconds that
-- the documentation recommends, so that the blocked transactions do not fail.
--
-- This script takes no lock, because begin_migration could not get it before it is replaced.
SET LOCAL citus.enable_ddl_propagation = off;

CREATE OR REPLACE FUNCTION durable.lock_exclusively(lock_key bigint, max_wait interval) RETURNS void
    LANGUAGE plpgsql
    SET search_path = pg_catalog, pg_temp
    SET lock_timeout = '200ms'
AS
$$
DECLARE
    deadline     constant timestamptz := clock_timestamp() + max_wait;
    shortest_try constant interval    := '200 milliseconds';
    longest_try  constant interval    :=
        greatest(shortest_try, coalesce(nullif(current_setting('durable.max_lock_wait', true), ''), '1.5 s')::interval);
    try                   interval    := shortest_try;
    backoff               float8      := 0.05;
    holders               text[];
    watched               text[];
    watched_since         timestamptz;
BEGIN
    LOOP
        BEGIN
            PERFORM set_config('lock_timeout', (extract(epoch FROM try) * 1000)::integer::text, true);
            PERFORM pg_advisory_xact_lock(lock_key);
            RETURN;
        EXCEPTION
            WHEN lock_not_available THEN
                IF clock_timestamp() >= deadline THEN
                    RAISE EXCEPTION 'The lock % is still held by other sessions after %', lock_key, max_wait
                        USING ERRCODE = 'lock_not_available',
                            DETAIL = 'Backends holding it: ' || durable.lock_holders(lock_key),
                            HINT = 'Wait for these transactions or terminate them, then retry. If transactions of '
                                   'over ' || longest_try || ' overlap all the time, raise durable.max_lock_wait.';
                END IF;
        END;
        holders := ARRAY(SELECT l.virtualtransaction
                         FROM pg_locks l
                                  JOIN pg_database d ON d.oid = l.database AND d.datname = current_database()
                         WHERE l.granted AND l.pid IS DISTINCT FROM pg_backend_pid()
                           AND l.objsubid = 1 AND ((l.classid::bigint << 32) | l.objid::bigint) = lock_key);
        IF watched IS NULL OR NOT watched && holders THEN
            try := CASE WHEN watched IS NULL THEN try ELSE least(2 * try, longest_try) END;
            watched := holders;
            watched_since := clock_timestamp();
        ELSIF clock_timestamp() > watched_since + longest_try THEN
            try := shortest_try;
        END IF;
        PERFORM pg_sleep(backoff);
        backoff := least(backoff * 2, 1.0);
    END LOOP;
END
$$;

-- Acquires the epoch lock, and locks the given tables and views. A try releases all its locks if it fails. The timeouts
-- stay set, so that a slow step or a forgotten table fails the migration instead of blocking the queue.
--
-- The rule for the next try repeats that of lock_exclusively. A shared function would need a new privilege, which the
-- operators of the previous release lack until the roles are granted again.
CREATE OR REPLACE FUNCTION durable.begin_migration(tables regclass[] DEFAULT '{}') RETURNS void
    LANGUAGE plpgsql
    SET search_path = pg_catalog, pg_temp
AS
$$
DECLARE
    max_wait     constant interval    :=
        coalesce(nullif(current_setting('durable.migration_timeout', true), ''), '10 minutes');
    deadline     constant timestamptz := clock_timestamp() + max_wait;
    shortest_try constant interval    := '200 milliseconds';
    longest_try  constant interval    :=
        greatest(shortest_try, coalesce(nullif(current_setting('durable.max_lock_wait', true), ''), '1.5 s')::interval);
    try                   interval    := shortest_try;
    try_ends              timestamptz;
    target                regclass;
    backends              text;
    holders               text[];
    watched               text[];
    watched_since         timestamptz;
BEGIN
    LOOP
        BEGIN
            try_ends := clock_timestamp() + try;
            -- Null stands for the epoch.
            FOREACH target IN ARRAY NULL::regclass || tables
                LOOP
                    PERFORM set_config(
                        'lock_timeout',
                        greatest(1, extract(epoch FROM try_ends - clock_timestamp()) * 1000)::integer::text,
                        true);
                    IF target IS NULL THEN
                        PERFORM pg_advisory_xact_lock(durable.epoch_lock_key());
                    ELSE
                        EXECUTE format('LOCK TABLE %s', target);
                    END IF;
                END LOOP;
            EXIT;
        EXCEPTION
            WHEN lock_not_available OR deadlock_detected THEN
                -- Locking a view also locks its tables, so every reader of the schema may be in the way.
                SELECT coalesce(array_agg(DISTINCT l.virtualtransaction), '{}'), string_agg(DISTINCT l.pid::text, ', ')
                INTO holders, backends
                FROM pg_locks l
                         JOIN pg_database d ON d.oid = l.database AND d.datname = current_database()
                         LEFT JOIN pg_class c ON c.oid = l.relation
                WHERE l.granted AND l.pid IS DISTINCT FROM pg_backend_pid()
                  AND CASE
                          WHEN target IS NULL THEN l.objsubid = 1
                              AND ((l.classid::bigint << 32) | l.objid::bigint) = durable.epoch_lock_key()
                          WHEN (SELECT t.relkind = 'v' FROM pg_class t WHERE t.oid = target)
                              THEN c.relnamespace = 'durable'::regnamespace AND c.relname !~ '_history(_|$)'
                          ELSE l.relation = target END;
                IF clock_timestamp() >= deadline THEN
                    RAISE EXCEPTION 'The migration could not lock % within %. Backends holding it: %',
                        coalesce(target::text, 'the epoch'), max_wait, coalesce(backends, 'none')
                        USING ERRCODE = 'lock_not_available',
                            HINT = 'Migrate again after the backup or transaction has ended, or raise '
                                   'durable.migration_timeout. If transactions of over ' || longest_try ||
                                   ' overlap all the time, raise durable.max_lock_wait';
                END IF;
        END;
        IF watched IS NULL OR NOT watched && holders THEN
            try := CASE WHEN watched IS NULL THEN try ELSE least(2 * try, longest_try) END;
            watched := holders;
            watched_since := clock_timestamp();
        ELSIF clock_timestamp() > watched_since + longest_try THEN
            try := shortest_try;
        END IF;
        PERFORM pg_sleep(1);
    END LOOP;
    SET LOCAL lock_timeout = '200ms';
    SET LOCAL statement_timeout = '5s';
END
$$;
