-- Keeps the amounts that settlement reports have booked, so that their conflicts can show them.
DO $$ BEGIN PERFORM durable.begin_migration('{durable.open_foreign_operation,durable.outcome}'); END $$;
SET LOCAL citus.enable_ddl_propagation = off;

-- The column result cannot hold it, because a worker takes the first result among a job's outcomes as the job's own.
ALTER TABLE durable.outcome ADD amount bytea, ALTER amount SET STATISTICS 0;

COMMENT ON COLUMN durable.outcome.amount IS
    'The amount of a line of a settlement report, if it opens a conflict. Application data, like the payload.';

-- A line without a job keeps its amount as its result. No contract has this format, so it never becomes a job's result.
CREATE OR REPLACE VIEW durable.open_foreign_operation AS
SELECT (SELECT s.scope_id FROM durable.scope s WHERE s.scope_key = u.scope_key) AS scope_id, u.id, u.source, u.kind,
       u.code, u.reference, u.provider_key, u.contracts, u.recorded_at,
       CASE WHEN u.result_format = '(amount)' THEN u.result END AS amount
FROM durable.unmatched_outcome u
WHERE u.acknowledged_at IS NULL
  AND (u.provider_key IS NOT NULL OR u.source = 'settlement'
           OR u.recorded_at <= pg_catalog.now() - interval '1 minute') IS TRUE;

COMMENT ON COLUMN durable.open_foreign_operation.amount IS
    'The amount that a settlement report has booked, in the stored form of a result.';

-- Also removes the amounts.
CREATE OR REPLACE FUNCTION durable.purge_jobs(scopes bigint[], jobs uuid[], keep_facts boolean) RETURNS void
    LANGUAGE plpgsql
    SET search_path = pg_catalog, pg_temp
AS
$$
DECLARE
    owned text;
BEGIN
    IF coalesce(cardinality(jobs), 0) = 0 THEN
        RETURN;
    END IF;
    -- A tombstone needs its state, and finished_at, which determines when its key expires. A succeeded job may have
    -- neither in this row yet.
    UPDATE durable.work w
    SET payload     = NULL,
        headers     = NULL,
        description = NULL,
        reference   = CASE WHEN keep_facts
                               THEN (SELECT s.reference
                                     FROM durable.work_state s
                                     WHERE s.scope_key = w.scope_key AND s.work_id = w.work_id) END,
        ordering_key = NULL,
        final_state = coalesce(w.final_state, (SELECT 'succeeded'::durable.final_state
                                               FROM durable.permit p
                                               WHERE p.scope_key = w.scope_key AND p.work_id = w.work_id
                                                 AND p.state = 'applied'
                                               LIMIT 1)),
        finished_at = coalesce(w.finished_at, (SELECT max(h.recorded_at) - durable.simulated_since(max(h.recorded_at))
                                               FROM durable.work_history h
                                               WHERE h.scope_key = w.scope_key AND h.work_id = w.work_id))
    FROM (SELECT unnest(scopes), unnest(jobs)) k (s, id)
    WHERE w.scope_key = ANY (ARRAY [k.s]) AND w.work_id = k.id;
    UPDATE durable.operator_command c
    SET reason = 'purged'
    WHERE c.kind <> 'erase_work'
      AND ((c.scope_key, c.work_id) IN (SELECT unnest(scopes), unnest(jobs))) IS TRUE AND c.work_id = ANY (jobs);
    FOREACH owned IN ARRAY durable.tables_with('work_id')
        LOOP
            CONTINUE WHEN owned IN ('work', 'operator_command')
                OR (keep_facts AND owned IN ('permit', 'handoff', 'outcome'));
            EXECUTE format('DELETE FROM durable.%I t USING (SELECT unnest($1), unnest($2)) k (s, id) '
                           'WHERE t.scope_key = ANY (ARRAY [k.s]) AND t.work_id = k.id', owned)
                USING scopes, jobs;
        END LOOP;
    IF keep_facts THEN
        UPDATE durable.permit p SET result = NULL
        FROM (SELECT unnest(scopes), unnest(jobs)) k (s, id)
        WHERE p.scope_key = ANY (ARRAY [k.s]) AND p.work_id = k.id AND p.result IS NOT NULL;
        UPDATE durable.outcome o SET result = NULL, amount = NULL
        FROM (SELECT unnest(scopes), unnest(jobs)) k (s, id)
        WHERE o.scope_key = ANY (ARRAY [k.s]) AND o.work_id = k.id AND (o.result IS NOT NULL OR o.amount IS NOT NULL);
    END IF;
END
$$;
