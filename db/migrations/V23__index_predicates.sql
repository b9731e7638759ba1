-- Keeps PostgreSQL 19 from scanning a whole scope to find one row.
--
-- Six indexes have the predicate "x IS NOT NULL", which restricts them to the queries that filter by x. PostgreSQL 19
-- drops such a predicate if x is declared NOT NULL. A plan that was cached while the table was small may then use the
-- index with scope_key as its only condition.
DO $$ BEGIN PERFORM durable.begin_migration(
    '{durable.schedule,durable.work,durable.dispatch,durable.label,durable.unmatched_outcome}'); END $$;
SET LOCAL citus.enable_ddl_propagation = off;

-- The checks are NOT VALID permanently. The existing rows are known to pass, PostgreSQL checks each new one, and the
-- planner draws no conclusion from a constraint that is not validated.
ALTER TABLE durable.work
    ALTER idempotency_key DROP NOT NULL,
    ADD CONSTRAINT work_idempotency_key_check CHECK (idempotency_key IS NOT NULL) NOT VALID;
ALTER TABLE durable.dispatch
    ALTER failover_no DROP NOT NULL,
    ADD CONSTRAINT dispatch_failover_no_check CHECK (failover_no IS NOT NULL) NOT VALID;
ALTER TABLE durable.label
    ALTER value DROP NOT NULL,
    ADD CONSTRAINT label_value_check CHECK (value IS NOT NULL) NOT VALID;
ALTER TABLE durable.unmatched_outcome
    ALTER source DROP NOT NULL,
    ADD CONSTRAINT unmatched_outcome_source_check CHECK (source IS NOT NULL) NOT VALID;
ALTER TABLE durable.schedule
    ALTER due_at DROP NOT NULL,
    ADD CONSTRAINT schedule_due_at_check CHECK (due_at IS NOT NULL) NOT VALID;

-- The sixth predicate follows from the primary key, so its index needs another one. It is rebuilt only while that
-- takes milliseconds. A larger table keeps its index, because at that size the planner prefers the primary key anyway.
DO
$$
    BEGIN
        IF pg_catalog.pg_relation_size('durable.schedule') <= 8 * 1024 * 1024 THEN
            DROP INDEX durable.schedule_current_name_key;
            CREATE UNIQUE INDEX schedule_current_name_key ON durable.schedule (scope_key, coalesce(new_name, name))
                WHERE coalesce(new_name, name) >= '';
        END IF;
    END
$$;
COMMENT ON INDEX durable.schedule_current_name_key IS
    'Keeps concurrent transactions from giving one name to two schedules. '
    'Every row passes the predicate, which keeps lookups by name on the primary key.';
