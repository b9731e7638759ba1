-- Outcomes that come from a source other than the job's current attempt, such as a webhook, and the conflicts that they reveal.
SELECT durable.lock_exclusively(durable.epoch_lock_key(), interval '60 seconds');
SET LOCAL citus.enable_ddl_propagation = off;

CREATE TABLE durable.outcome
(
    recorded_at      timestamptz NOT NULL DEFAULT pg_catalog.clock_timestamp(),
    scope_key        bigint      NOT NULL,
    entry            integer     NOT NULL,
    lease_generation integer     NOT NULL,
    work_id          uuid        NOT NULL,
    kind             text        NOT NULL,
    source           text        NOT NULL,
    reference        text,
    code             text,
    result           bytea,
    CONSTRAINT outcome_pk PRIMARY KEY (scope_key, work_id, entry),
    CONSTRAINT outcome_kind_check CHECK (kind IN ('applied', 'rejected', 'pending'))
);

ALTER TABLE durable.outcome ALTER scope_key SET STATISTICS 0;

COMMENT ON TABLE durable.outcome IS 'Outcomes from webhooks, late attempts and late reconcilers. Written under the work and dispatch locks.';
COMMENT ON COLUMN durable.outcome.entry IS 'The position among the outcomes of the job, starting at 1.';
COMMENT ON COLUMN durable.outcome.lease_generation IS 'The attempt that the outcome applies to, or 0 if that was unknown on arrival.';
COMMENT ON COLUMN durable.outcome.reference IS 'The id of the operation at the provider.';

CREATE TABLE durable.conflict
(
    scope_key bigint  NOT NULL,
    entry     integer NOT NULL,
    work_id   uuid    NOT NULL,
    kind      text    NOT NULL,
    CONSTRAINT conflict_pk PRIMARY KEY (scope_key, work_id, entry),
    CONSTRAINT conflict_outcome_fk FOREIGN KEY (scope_key, work_id, entry) REFERENCES durable.outcome ON DELETE CASCADE
);

COMMENT ON TABLE durable.conflict IS
    'Outcomes that contradict the record of their job. Acknowledging deletes the row; the outcome and the history remain.';

CREATE FUNCTION durable.insert_conflict_event() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path = pg_catalog, pg_temp
AS
$$
BEGIN
    INSERT INTO durable.work_event (scope_key, lease_generation, work_id, event, code)
    VALUES (NEW.scope_key, 0, NEW.work_id, 'conflict', NEW.kind);
    RETURN NULL;
END
$$;

CREATE TRIGGER conflict_event_trg
    AFTER INSERT ON durable.conflict
    FOR EACH ROW EXECUTE FUNCTION durable.insert_conflict_event();

-- When an attempt ends, the worker calls this function to find an outcome that has arrived in the meantime. The function is
-- VOLATILE so that it takes a new snapshot. It therefore also sees an outcome that committed while the calling statement was
-- waiting for the job's lock.
CREATE FUNCTION durable.early_outcome(scope bigint, job uuid, operation text)
    RETURNS TABLE (entry integer, kind text, source text, code text, result bytea)
    LANGUAGE plpgsql VOLATILE ROWS 1
    SET search_path = pg_catalog, pg_temp
AS
$$
BEGIN
    RETURN QUERY
        SELECT o.entry, o.kind, o.source, o.code, o.result
        FROM durable.outcome o
        WHERE o.scope_key = scope
          AND o.work_id = job
          AND (o.kind = 'applied' OR o.kind = 'rejected' AND coalesce(o.reference = operation, o.lease_generation = 0))
        ORDER BY o.kind <> 'applied', o.entry
        LIMIT 1;
END
$$;

COMMENT ON FUNCTION durable.early_outcome(bigint, uuid, text) IS
    'The first success of a job, or else the rejection of the given operation. A null operation matches a rejection whose attempt is unknown.';

ALTER TABLE durable.outcome ENABLE ROW LEVEL SECURITY;
CREATE POLICY scope_isolation ON durable.outcome
    USING ((scope_key = ANY ((SELECT nullif(current_setting('durable.scopes', true), '')::bigint[])::bigint[])) IS TRUE);
ALTER TABLE durable.conflict ENABLE ROW LEVEL SECURITY;
CREATE POLICY scope_isolation ON durable.conflict
    USING ((scope_key = ANY ((SELECT nullif(current_setting('durable.scopes', true), '')::bigint[])::bigint[])) IS TRUE);

CREATE VIEW durable.open_conflict AS
SELECT scope_key, work_id, entry, kind
FROM durable.conflict;

COMMENT ON VIEW durable.open_conflict IS 'Unacknowledged conflicts in all scopes, without application data. For operators.';

REVOKE ALL ON ALL FUNCTIONS IN SCHEMA durable FROM PUBLIC;
REVOKE ALL ON ALL TABLES IN SCHEMA durable FROM PUBLIC;
