-- Statistics for the console and the CLI. Workers count attempts in memory and store the counts with each heartbeat. Every
-- count is stored at two resolutions, in buckets of 1 and 30 minutes, so that a query reads few rows even for a whole day.
SELECT durable.lock_exclusively(durable.epoch_lock_key(), interval '60 seconds');
SET LOCAL citus.enable_ddl_propagation = off;

CREATE TABLE durable.attempt_rollup
(
    bucket          timestamptz NOT NULL,
    first_at        timestamptz NOT NULL,
    last_at         timestamptz NOT NULL,
    attempts        bigint      NOT NULL,
    minutes         integer     NOT NULL,
    latest_work_id  uuid        NOT NULL,
    contract_name   text        COLLATE "C" NOT NULL,
    kind            text        COLLATE "C" NOT NULL,
    code            text        COLLATE "C" NOT NULL,
    exception_class text        COLLATE "C" NOT NULL,
    CONSTRAINT attempt_rollup_pk PRIMARY KEY (minutes, bucket, contract_name, kind, code, exception_class),
    CONSTRAINT attempt_rollup_kind_check CHECK (kind IN ('succeeded', 'error', 'declined'))
) WITH (fillfactor = 70);

COMMENT ON TABLE durable.attempt_rollup IS 'The number of attempts per time bucket, contract and cause, in all scopes.';
COMMENT ON COLUMN durable.attempt_rollup.minutes IS 'The length of the bucket.';
COMMENT ON COLUMN durable.attempt_rollup.first_at IS
    'When this cause began to occur, possibly before the bucket. Resets after 15 minutes without an occurrence.';

CREATE TABLE durable.backlog_sample
(
    bucket        timestamptz NOT NULL,
    jobs          bigint      NOT NULL,
    minutes       integer     NOT NULL,
    contract_name text        COLLATE "C" NOT NULL,
    CONSTRAINT backlog_sample_pk PRIMARY KEY (minutes, bucket, contract_name)
);

COMMENT ON TABLE durable.backlog_sample IS 'The largest sample of queued and retrying jobs per time bucket. An empty contract name marks the total.';

CREATE VIEW durable.current_bucket WITH (security_invoker = true) AS
SELECT minutes,
       pg_catalog.date_bin(minutes * interval '1 minute', pg_catalog.now(), timestamptz 'epoch') AS bucket,
       pg_catalog.now() - retention AS expired_before
FROM (VALUES (1, interval '1 hour'), (30, interval '24 hours')) AS resolution (minutes, retention);

COMMENT ON VIEW durable.current_bucket IS 'The current time bucket of each resolution of the statistics.';

-- Adds a worker's counts to the current buckets, and deletes expired buckets. Each array has one element per contract and
-- cause; a cause is a code and an exception class. Times are passed as ages in microseconds, so that the worker's clock does
-- not matter.
CREATE FUNCTION durable.record_attempts(contracts text[], kinds text[], codes text[], classes text[], counts bigint[],
                                        last_ages bigint[], first_ages bigint[], work_ids uuid[]) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path = pg_catalog, pg_temp
AS
$$
DECLARE
    max_causes constant integer := 50;
    b                   record;
    given               record;
    since               timestamptz;
BEGIN
    -- Serialize the callers. They update the same rows in different orders and could otherwise deadlock.
    PERFORM pg_advisory_xact_lock('durable.attempt_rollup'::regclass::integer, 0);
    FOR b IN SELECT * FROM durable.current_bucket
        LOOP
            DELETE FROM durable.attempt_rollup WHERE minutes = b.minutes AND bucket < b.expired_before;
            FOR given IN SELECT *
                         FROM unnest(contracts, kinds, codes, classes, counts, first_ages, last_ages, work_ids)
                                  AS t (contract, kind, code, class, attempts, first_age, last_age, work_id)
                LOOP
                    -- Count causes beyond the maximum as '(other)'. A code that contains an ID would otherwise add a row per
                    -- job.
                    IF (SELECT count(*) >= max_causes AND NOT bool_or(code = given.code AND exception_class = given.class)
                        FROM durable.attempt_rollup
                        WHERE (minutes, bucket, contract_name, kind) = (b.minutes, b.bucket, given.contract, given.kind)) THEN
                        given.code := '(other)';
                        given.class := '';
                    END IF;
                    SELECT least(max(first_at), now() - given.first_age * interval '1 microsecond')
                    INTO since
                    FROM durable.attempt_rollup
                    WHERE minutes = 1
                      AND bucket > now() - interval '16 minutes'
                      AND (contract_name, kind, code, exception_class) = (given.contract, given.kind, given.code, given.class);

                    INSERT INTO durable.attempt_rollup AS r
                        (minutes, bucket, contract_name, kind, code, exception_class, attempts, first_at, last_at, latest_work_id)
                    VALUES (b.minutes, b.bucket, given.contract, given.kind, given.code, given.class, given.attempts,
                            since, now() - given.last_age * interval '1 microsecond', given.work_id)
                    ON CONFLICT ON CONSTRAINT attempt_rollup_pk DO UPDATE
                        SET attempts       = r.attempts + excluded.attempts,
                            first_at       = least(r.first_at, excluded.first_at),
                            last_at        = greatest(r.last_at, excluded.last_at),
                            latest_work_id = excluded.latest_work_id;
                END LOOP;
        END LOOP;
END
$$;

-- Stores the current backlog of each contract. Every worker calls this function, but only the first call in each minute counts
-- the jobs.
CREATE FUNCTION durable.sample_backlog() RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path = pg_catalog, pg_temp
AS
$$
BEGIN
    IF NOT pg_try_advisory_xact_lock('durable.backlog_sample'::regclass::integer, 0)
        OR EXISTS (SELECT FROM durable.backlog_sample WHERE minutes = 1 AND bucket > now() - interval '1 minute') THEN
        RETURN;
    END IF;
    INSERT INTO durable.backlog_sample AS s (minutes, bucket, contract_name, jobs)
    SELECT b.minutes, b.bucket, backlog.name, backlog.jobs
    FROM (SELECT coalesce(c.name, '') AS name, coalesce(sum(d.jobs), 0) AS jobs
          FROM (SELECT contract_key, count(*) AS jobs
                FROM durable.dispatch
                WHERE state = 'ready' AND NOT blocked
                  AND epoch_no = (SELECT epoch_no FROM durable.store)
                  AND (not_before > now()) IS NOT TRUE
                GROUP BY contract_key) d
                   JOIN durable.contract c USING (contract_key)
          GROUP BY ROLLUP (c.name)) backlog,
         durable.current_bucket b
    ON CONFLICT ON CONSTRAINT backlog_sample_pk DO UPDATE SET jobs = greatest(s.jobs, excluded.jobs);
    DELETE FROM durable.backlog_sample s USING durable.current_bucket b WHERE s.minutes = b.minutes AND s.bucket < b.expired_before;
END
$$;

REVOKE ALL ON ALL FUNCTIONS IN SCHEMA durable FROM PUBLIC;
REVOKE ALL ON ALL TABLES IN SCHEMA durable FROM PUBLIC;
