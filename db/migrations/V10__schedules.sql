-- Recurring schedules. A worker locks a due row, enqueues its jobs and advances it in one transaction.
SELECT durable.lock_exclusively(durable.epoch_lock_key(), interval '60 seconds');
SET LOCAL citus.enable_ddl_propagation = off;

CREATE TABLE durable.schedule
(
    scope_key        bigint      NOT NULL,
    name             text        COLLATE "C" NOT NULL,
    contract_name    text        COLLATE "C" NOT NULL,
    contract_version text        COLLATE "C" NOT NULL,
    payload_format   text        NOT NULL,
    payload          bytea       NOT NULL,
    expression       text        NOT NULL,
    zone             text        NOT NULL,
    starts_at        timestamptz NOT NULL,
    catch_up         text        NOT NULL,
    overlap          text        NOT NULL,
    declared         boolean     NOT NULL,
    changed_at       timestamptz NOT NULL,
    next_at          timestamptz NOT NULL,
    next_label       text        NOT NULL,
    due_at           timestamptz NOT NULL,
    clock_offset     interval    NOT NULL DEFAULT '0',
    paused           boolean     NOT NULL DEFAULT false,
    last_work_id     uuid,
    last_run_at      timestamptz,
    skipped_runs     bigint      NOT NULL DEFAULT 0,
    last_skipped_at  timestamptz,
    error            text,
    saved_at         timestamptz NOT NULL DEFAULT pg_catalog.clock_timestamp(),
    CONSTRAINT schedule_pk PRIMARY KEY (scope_key, name)
);

CREATE INDEX schedule_due_idx ON durable.schedule (due_at);
-- The WHERE clause is always true. It keeps lookups by name from choosing this index instead of the primary key.
CREATE INDEX schedule_scope_due_idx ON durable.schedule (scope_key, due_at) WHERE due_at IS NOT NULL;
ALTER TABLE durable.schedule ALTER scope_key SET STATISTICS 0;

COMMENT ON TABLE durable.schedule IS 'Recurring schedules and their next run.';
COMMENT ON COLUMN durable.schedule.expression IS 'A cron expression, or an ISO 8601 duration if zone is empty.';
COMMENT ON COLUMN durable.schedule.declared IS
    'Whether the schedule is defined in the configuration of a worker. If so, only workers that define it fire it.';
COMMENT ON COLUMN durable.schedule.changed_at IS 'When the timing last changed. The new timing applies only after this time.';
COMMENT ON COLUMN durable.schedule.next_label IS 'The planned time in the job key. It is stored because time zone data can differ between workers.';
COMMENT ON COLUMN durable.schedule.due_at IS 'When a worker next evaluates the row. It is later than next_at after an error.';
COMMENT ON COLUMN durable.schedule.clock_offset IS
    'How far the test kit has advanced the clock of this schedule. Zero in production.';
COMMENT ON COLUMN durable.schedule.saved_at IS
    'When the application or a starting worker last stored the definition. Workers use it to detect that a failover lost an update.';

ALTER TABLE durable.schedule ENABLE ROW LEVEL SECURITY;
CREATE POLICY scope_isolation ON durable.schedule
    USING ((scope_key = ANY ((SELECT nullif(current_setting('durable.scopes', true), '')::bigint[])::bigint[])) IS TRUE);

CREATE VIEW durable.schedule_queue AS
SELECT r.scope_key, r.contract_name, r.contract_version, CASE WHEN r.declared THEN r.name END AS declared_name, r.due_at
FROM durable.schedule r
WHERE (SELECT s.disabled_at IS NULL FROM durable.scope s WHERE s.scope_key = r.scope_key);

COMMENT ON VIEW durable.schedule_queue IS 'The schedules of all enabled scopes, without application data. For the dispatcher.';

CREATE VIEW durable.all_schedules AS
SELECT s.scope_id, r.name, r.contract_name, r.expression, r.zone, r.declared, r.paused, r.next_at,
       NOT r.paused AND r.next_at < now() + r.clock_offset - interval '1 minute' AS overdue,
       r.last_run_at, r.last_work_id, r.skipped_runs, r.last_skipped_at, r.error
FROM durable.schedule r
         JOIN durable.scope s USING (scope_key)
WHERE s.disabled_at IS NULL;

COMMENT ON VIEW durable.all_schedules IS 'The schedules of all enabled scopes, without payloads. For operators.';

REVOKE ALL ON ALL FUNCTIONS IN SCHEMA durable FROM PUBLIC;
REVOKE ALL ON ALL TABLES IN SCHEMA durable FROM PUBLIC;
