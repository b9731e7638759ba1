-- The facts that a permit does not hold, and the conflicts among a job's facts (protocol section 5).
SELECT durable.lock_exclusively(durable.epoch_lock_key(), interval '60 seconds');
SET LOCAL citus.enable_ddl_propagation = off;

CREATE TABLE durable.outcome
(
    recorded_at      timestamptz NOT NULL DEFAULT pg_catalog.clock_timestamp(),
    window_start     timestamptz,
    window_end       timestamptz,
    scope_key        bigint      NOT NULL,
    entry            integer     NOT NULL,
    lease_generation integer     NOT NULL,
    revision         integer     NOT NULL,
    failover_id      integer,
    kind             durable.fact_kind NOT NULL,
    provider_safety  durable.provider_safety,
    work_id          uuid        NOT NULL,
    source           text        NOT NULL,
    reference        text,
    code             text,
    result           bytea,
    CONSTRAINT outcome_pk PRIMARY KEY (scope_key, work_id, entry)
);

COMMENT ON TABLE durable.outcome IS
    'Facts from webhooks, settlement reports, late attempts, reconcilers, operators and failovers. Rows are only added, under the job''s locks.';
COMMENT ON COLUMN durable.outcome.entry IS 'The position among the outcomes of the job, starting at 1.';
COMMENT ON COLUMN durable.outcome.lease_generation IS 'The attempt that reported the fact; negated if its permit was lost, and 0 if there is none.';
COMMENT ON COLUMN durable.outcome.revision IS 'The revision of the job at which the fact was added.';
COMMENT ON COLUMN durable.outcome.reference IS 'The id of the operation at the provider.';
COMMENT ON COLUMN durable.outcome.provider_safety IS 'With window_start and window_end, the declaration of a late or lost attempt.';

-- Finds a job by an operation. The index omits scope_key, so that the planner cannot use it to scan a scope.
CREATE INDEX outcome_reference_idx ON durable.outcome (reference) WHERE reference IS NOT NULL;

CREATE TABLE durable.unmatched_outcome
(
    recorded_at      timestamptz NOT NULL DEFAULT pg_catalog.clock_timestamp(),
    check_at         timestamptz NOT NULL DEFAULT pg_catalog.clock_timestamp() + interval '1 second',
    window_start     timestamptz,
    window_end       timestamptz,
    scope_key        bigint      NOT NULL,
    lease_generation integer     NOT NULL,
    kind             durable.fact_kind NOT NULL,
    provider_safety  durable.provider_safety,
    id               uuid        NOT NULL DEFAULT pg_catalog.gen_random_uuid(),
    provider_key     uuid,
    contract_name    text        COLLATE "C" NOT NULL,
    result_format    text        NOT NULL,
    source           text        NOT NULL,
    reference        text,
    code             text,
    result           bytea,
    CONSTRAINT unmatched_outcome_pk PRIMARY KEY (scope_key, id)
);

COMMENT ON TABLE durable.unmatched_outcome IS 'Facts that match no job. A row moves to outcome if its job appears within seven days.';
COMMENT ON COLUMN durable.unmatched_outcome.provider_key IS 'Null if the fact names its job only by the reference.';
COMMENT ON COLUMN durable.unmatched_outcome.check_at IS 'When a worker next looks for the job.';

CREATE INDEX unmatched_outcome_check_at_idx ON durable.unmatched_outcome (check_at);

-- Keeps each fact once. The predicate is always true, and keeps the planner from scanning a scope with this index.
CREATE UNIQUE INDEX unmatched_outcome_fact_key ON durable.unmatched_outcome (scope_key, provider_key, reference, contract_name, kind, lease_generation)
    NULLS NOT DISTINCT WHERE source IS NOT NULL;

-- Finds the facts of a job. It lacks scope_key, so that a lookup need not offer the planner the primary key as an alternative.
CREATE INDEX unmatched_outcome_job_idx ON durable.unmatched_outcome (provider_key, reference);

CREATE VIEW durable.due_unmatched_outcome AS
SELECT scope_key, id, check_at
FROM durable.unmatched_outcome u
WHERE (SELECT s.moved_at FROM durable.scope s WHERE s.scope_key = u.scope_key) IS NULL;

COMMENT ON VIEW durable.due_unmatched_outcome IS 'Unmatched facts in all scopes, without application data. For the dispatcher role.';

CREATE TABLE durable.conflict
(
    scope_key bigint  NOT NULL,
    entry     integer NOT NULL,
    work_id   uuid    NOT NULL,
    kind      text    NOT NULL,
    CONSTRAINT conflict_pk PRIMARY KEY (scope_key, work_id, entry, kind),
    CONSTRAINT conflict_outcome_fk FOREIGN KEY (scope_key, work_id, entry) REFERENCES durable.outcome ON DELETE CASCADE
);

COMMENT ON TABLE durable.conflict IS
    'Outcomes that contradict the record of their job. Acknowledging deletes the row; the outcome and the history remain.';

CREATE TABLE durable.foreign_operation
(
    recorded_at     timestamptz NOT NULL DEFAULT pg_catalog.clock_timestamp(),
    acknowledged_at timestamptz,
    scope_key       bigint      NOT NULL,
    provider_key    uuid,
    reference       text        COLLATE "C" NOT NULL,
    contracts       text        NOT NULL,
    actor           text,
    reason          text,
    CONSTRAINT foreign_operation_pk PRIMARY KEY (scope_key, reference)
);

COMMENT ON TABLE durable.foreign_operation IS
    'Applied operations of a settlement report that match no job. An acknowledged row stays, so that the report can be repeated.';
COMMENT ON COLUMN durable.foreign_operation.scope_key IS '0 if the report covers all scopes.';
COMMENT ON COLUMN durable.foreign_operation.contracts IS 'The names of the contracts that the report covers, separated by commas.';

CREATE INDEX foreign_operation_open_idx ON durable.foreign_operation (recorded_at) WHERE acknowledged_at IS NULL;
CREATE INDEX foreign_operation_acknowledged_idx ON durable.foreign_operation (acknowledged_at) WHERE acknowledged_at IS NOT NULL;

DO
$$
    DECLARE
        scope_owned text;
    BEGIN
        FOREACH scope_owned IN ARRAY ARRAY ['outcome', 'unmatched_outcome', 'conflict', 'foreign_operation']
            LOOP
                EXECUTE format('ALTER TABLE durable.%I ALTER scope_key SET STATISTICS 0', scope_owned);
                EXECUTE format('ALTER TABLE durable.%I ENABLE ROW LEVEL SECURITY', scope_owned);
                EXECUTE format('CREATE POLICY scope_isolation ON durable.%I USING ((scope_key = ANY '
                    '((SELECT nullif(current_setting(''durable.scopes'', true), '''')::bigint[])::bigint[])) IS TRUE)',
                    scope_owned);
            END LOOP;
    END
$$;

CREATE VIEW durable.open_conflict AS
SELECT scope_key, work_id, entry, kind
FROM durable.conflict c
WHERE (SELECT s.moved_at FROM durable.scope s WHERE s.scope_key = c.scope_key) IS NULL;

COMMENT ON VIEW durable.open_conflict IS 'Unacknowledged conflicts in all scopes, without application data. For operators.';

CREATE VIEW durable.open_foreign_operation AS
SELECT (SELECT s.scope_id FROM durable.scope s WHERE s.scope_key = f.scope_key) AS scope_id, f.reference, f.provider_key, f.contracts, f.recorded_at
FROM durable.foreign_operation f
WHERE f.acknowledged_at IS NULL AND (SELECT s.moved_at FROM durable.scope s WHERE s.scope_key = f.scope_key) IS NULL;

COMMENT ON VIEW durable.open_foreign_operation IS 'Unacknowledged foreign operations in all scopes. For operators.';

CREATE VIEW durable.all_provider_keys AS
SELECT provider_key, scope_key, work_id, contract_name
FROM durable.work w
WHERE (SELECT s.moved_at FROM durable.scope s WHERE s.scope_key = w.scope_key) IS NULL;

COMMENT ON VIEW durable.all_provider_keys IS 'Finds the job of a settlement line in all scopes. For operators.';

CREATE VIEW durable.all_references AS
SELECT r.reference, r.scope_key, r.work_id,
       (SELECT w.contract_name FROM durable.work w WHERE w.scope_key = r.scope_key AND w.work_id = r.work_id) AS contract_name
FROM (SELECT reference, scope_key, work_id FROM durable.permit
      UNION ALL
      SELECT reference, scope_key, work_id FROM durable.outcome) r
WHERE (SELECT s.moved_at FROM durable.scope s WHERE s.scope_key = r.scope_key) IS NULL;

COMMENT ON VIEW durable.all_references IS 'Like all_provider_keys, for a line that names its job only by the reference.';

REVOKE ALL ON ALL FUNCTIONS IN SCHEMA durable FROM PUBLIC;
REVOKE ALL ON ALL TABLES IN SCHEMA durable FROM PUBLIC;
