-- Tenants, contracts, Work and everything that happens to it.
--
-- One rule carries the design: a row of dispatch is a Work that has not ended, and it says who may run it. A change of that locks the row FOR UPDATE; a handoff, which needs it to stay as it is, locks it FOR KEY SHARE.
-- Locks are taken in one order: epoch and scope (advisory), work, dispatch, permit, rows of the application.
--
-- There are no foreign keys and few CHECKs on the rows of the hot path: only the library's statements write them, and
-- each check costs a tenth of a step.
SELECT durable.lock_exclusively(durable.epoch_lock_key(), interval '60 seconds');

CREATE TYPE durable.provider_safety AS ENUM ('idempotent', 'provider_keyed', 'reconcile_before_retry', 'manual_resolution');
CREATE TYPE durable.dispatch_state AS ENUM ('ready', 'leased', 'suspended');
CREATE TYPE durable.suspend_reason AS ENUM ('ambiguous_outcome', 'reconciliation_required', 'manual_resolution',
    'contract_unavailable', 'scope_disabled');
CREATE TYPE durable.permit_state AS ENUM ('admitted', 'no_effect', 'applied', 'unresolved');
CREATE TYPE durable.final_state AS ENUM ('failed', 'canceled');

CREATE TABLE durable.scope
(
    scope_key     bigint      NOT NULL,
    scope_id      text        COLLATE "C" NOT NULL,
    created_at    timestamptz NOT NULL DEFAULT pg_catalog.clock_timestamp(),
    disabled_at   timestamptz,
    disabled_by   text,
    disable_reason text,
    CONSTRAINT scope_pk PRIMARY KEY (scope_key),
    CONSTRAINT scope_scope_id_key UNIQUE (scope_id),
    CONSTRAINT scope_scope_id_check CHECK (scope_id ~ '^[A-Za-z0-9._:-]{1,200}$'),
    CONSTRAINT scope_scope_key_check CHECK (scope_key = durable.scope_key(scope_id)),
    CONSTRAINT scope_disabled_check CHECK (num_nulls(disabled_at, disabled_by, disable_reason) IN (0, 3))
);

COMMENT ON TABLE durable.scope IS 'A tenant. Disabled is for ever.';

-- The library takes the lock before; this is for writers that forget it.
CREATE FUNCTION durable.guard_scope_change() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path = ''
    SET lock_timeout = '200ms'
AS
$$
BEGIN
    PERFORM pg_catalog.pg_advisory_xact_lock(OLD.scope_key);
    IF OLD.disabled_at IS NOT NULL THEN
        RAISE EXCEPTION 'A disabled scope stays as it is' USING ERRCODE = 'object_not_in_prerequisite_state';
    END IF;
    RETURN NEW;
END
$$;

CREATE TRIGGER scope_lock_trg
    BEFORE UPDATE ON durable.scope
    FOR EACH ROW EXECUTE FUNCTION durable.guard_scope_change();
CREATE TRIGGER scope_no_delete_trg
    BEFORE DELETE OR TRUNCATE ON durable.scope
    FOR EACH STATEMENT EXECUTE FUNCTION durable.reject_change();

CREATE TABLE durable.contract
(
    contract_key       bigint  NOT NULL,
    name               text    COLLATE "C" NOT NULL,
    version            text    COLLATE "C" NOT NULL,
    payload_format     text    NOT NULL,
    result_format      text    NOT NULL,
    provider_safety    durable.provider_safety NOT NULL,
    max_attempts       integer NOT NULL,
    retry_initial      interval NOT NULL,
    retry_maximum      interval NOT NULL,
    max_age            interval,
    attempt_offsets    bigint[],
    lease_duration     interval NOT NULL,
    attempt_timeout interval NOT NULL,
    notify_on_completion         boolean  NOT NULL DEFAULT false,
    CONSTRAINT contract_pk PRIMARY KEY (contract_key)
);

COMMENT ON TABLE durable.contract IS 'What a Work was accepted with: a definition of the application and its policies. '
    'Another policy is another row, so that a Work keeps its own. The key is a digest of all other columns.';
COMMENT ON COLUMN durable.contract.max_age IS 'No attempt begins later than this after the first was due.';
COMMENT ON COLUMN durable.contract.notify_on_completion IS 'The application is told when a Work has ended.';
COMMENT ON COLUMN durable.contract.attempt_offsets IS 'Attempt plan: when each attempt is due, in microseconds from acceptance on.';

CREATE INDEX contract_name_version_idx ON durable.contract (name, version);

CREATE TABLE durable.worker
(
    worker_id          uuid        NOT NULL,
    display_name       text        NOT NULL,
    epoch              uuid        NOT NULL,
    started_at         timestamptz NOT NULL DEFAULT pg_catalog.clock_timestamp(),
    heartbeat_at       timestamptz NOT NULL DEFAULT pg_catalog.clock_timestamp(),
    idle_until         timestamptz,
    drain_requested_at timestamptz,
    stopped_at         timestamptz,
    CONSTRAINT worker_pk PRIMARY KEY (worker_id),
    CONSTRAINT worker_display_name_check CHECK (length(display_name) BETWEEN 1 AND 200)
);

COMMENT ON COLUMN durable.worker.idle_until IS 'Until then the worker listens and has nothing to do: acceptances notify it.';

CREATE INDEX worker_idle_until_idx ON durable.worker (idle_until) WHERE idle_until IS NOT NULL;

-- Written once; again only when the Work fails, is canceled, is run again, or loses its payload to retention.
CREATE TABLE durable.work
(
    enqueued_at     timestamptz NOT NULL DEFAULT pg_catalog.clock_timestamp(),
    finished_at        timestamptz,
    deadline_at     timestamptz,
    scope_key       bigint      NOT NULL,
    contract_key    bigint      NOT NULL,
    revision        integer,
    final_state           durable.final_state,
    work_id         uuid        NOT NULL,
    fingerprint     bytea       NOT NULL,
    contract_name   text        COLLATE "C" NOT NULL,
    idempotency_key text        COLLATE "C" NOT NULL,
    payload         bytea,
    code            text,
    headers         text[],
    -- The key precedes the contract name so that searches by key or key prefix can use this index.
    CONSTRAINT work_idempotency_key_key UNIQUE (scope_key, idempotency_key, contract_name)
) WITH (fillfactor = 100);

-- Made after the other two: of indexes that look equally good, as all three do in an empty table, PostgreSQL takes the youngest.
-- Each Work that is taken is found by this one.
ALTER TABLE durable.work ADD CONSTRAINT work_pk PRIMARY KEY (scope_key, work_id);

-- Three indexes begin with the scope. Where most scopes have one row, PostgreSQL would take any of them for the search by a key
-- or an id, and read the whole scope where one is large. So it is told that a scope has many rows.
ALTER TABLE durable.work ALTER COLUMN scope_key SET (n_distinct = 1);

COMMENT ON TABLE durable.work IS 'What was accepted. While the Work has not ended, dispatch says the rest; a success is told by its permit.';
COMMENT ON COLUMN durable.work.work_id IS 'Ordered by time, so that retention walks along the key. It is also the key that the provider gets.';
COMMENT ON COLUMN durable.work.final_state IS 'Set, with finished_at, revision, code and the deadline, when the Work failed or was canceled: '
    'what it needs to be run again.';
COMMENT ON COLUMN durable.work.headers IS 'Names and values in turns, as the acceptor gave them.';
COMMENT ON COLUMN durable.work.payload IS 'Null after retention: then only the identity is remembered.';

-- The few that failed or were canceled, for operators and for retention.
CREATE INDEX work_final_state_idx ON durable.work (scope_key, work_id) WHERE final_state IS NOT NULL AND payload IS NOT NULL;

CREATE TABLE durable.dispatch
(
    due_at              timestamptz NOT NULL,
    leased_at           timestamptz,
    lease_expires_at    timestamptz,
    deadline_at         timestamptz,
    start_deadline_at       timestamptz,
    cancel_requested_at timestamptz,
    reconcile_at              timestamptz,
    scope_key           bigint      NOT NULL,
    contract_key        bigint      NOT NULL,
    epoch_no            integer     NOT NULL,
    revision            integer     NOT NULL DEFAULT 1,
    lease_generation    integer     NOT NULL DEFAULT 0,
    attempt             integer     NOT NULL DEFAULT 0,
    lost_lease_count                smallint    NOT NULL DEFAULT 0,
    decode_failure_count            smallint    NOT NULL DEFAULT 0,
    reconcile_count               smallint    NOT NULL DEFAULT 0,
    rank                smallint    NOT NULL DEFAULT 4,
    state               durable.dispatch_state NOT NULL DEFAULT 'ready',
    reason              durable.suspend_reason,
    ambiguous            boolean     NOT NULL DEFAULT false,
    notify_on_completion          boolean     NOT NULL DEFAULT false,
    work_id             uuid        NOT NULL,
    lease_owner         uuid,
    CONSTRAINT dispatch_pk PRIMARY KEY (scope_key, work_id)
) WITH (fillfactor = 70, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 20000, autovacuum_vacuum_cost_delay = 0);

COMMENT ON TABLE durable.dispatch IS 'A Work that has not ended, and everything about it that changes.';
COMMENT ON COLUMN durable.dispatch.due_at IS 'Ready: when it may run. Suspended: since when.';
COMMENT ON COLUMN durable.dispatch.start_deadline_at IS 'No attempt begins at this moment or later: acceptance, the delay of the request and the max_age of the contract.';
COMMENT ON COLUMN durable.dispatch.reconcile_at IS 'Suspended: when a reconciler may be asked about the effect.';
COMMENT ON COLUMN durable.dispatch.revision IS 'Grows with every change but the renewal of a lease.';
COMMENT ON COLUMN durable.dispatch.lease_generation IS 'The fencing token: grows with every claim and never goes back.';
COMMENT ON COLUMN durable.dispatch.attempt IS 'Attempts that count.';
COMMENT ON COLUMN durable.dispatch.lost_lease_count IS 'Claims that ended without a report: up to a hundred do not count as attempts.';
COMMENT ON COLUMN durable.dispatch.decode_failure_count IS 'How often in a row a worker could not read the payload or build the executor.';
COMMENT ON COLUMN durable.dispatch.rank IS 'Nine less the priority: the lowest goes first, so that all columns of the index run the same way.';
COMMENT ON COLUMN durable.dispatch.ambiguous IS 'An earlier effect is possible: an unresolved permit, or a restored store. Then the Work ends neither as failed nor as canceled.';

-- Lane by lane: one contract of one tenant at one rank, by due time. Work of another epoch is another part of the index.
CREATE INDEX dispatch_ready_idx ON durable.dispatch (epoch_no, contract_key, scope_key, rank, due_at) WHERE state = 'ready';
-- By owner and not by time of expiry: a renewal changes no index.
CREATE INDEX dispatch_leased_idx ON durable.dispatch (lease_owner) WHERE state = 'leased';
-- When the last moment of a Work has passed before it was taken, it is ended: only those that have one are here.
CREATE INDEX dispatch_expiring_idx ON durable.dispatch (epoch_no, least(deadline_at, start_deadline_at))
    WHERE state = 'ready' AND least(deadline_at, start_deadline_at) IS NOT NULL;
CREATE INDEX dispatch_suspended_idx ON durable.dispatch (scope_key, work_id) WHERE state = 'suspended';
CREATE INDEX dispatch_reconcile_idx ON durable.dispatch (epoch_no, contract_key, scope_key, reconcile_at) WHERE reconcile_at IS NOT NULL;

-- One row for each effect that was allowed, committed before the effect.
CREATE TABLE durable.permit
(
    granted_at       timestamptz NOT NULL,
    settled_at       timestamptz,
    scope_key        bigint      NOT NULL,
    lease_generation integer     NOT NULL,
    attempt          integer     NOT NULL,
    epoch_no         integer     NOT NULL,
    state            durable.permit_state NOT NULL DEFAULT 'admitted',
    work_id          uuid        NOT NULL,
    lease_owner      uuid,
    code             text,
    result           bytea,
    CONSTRAINT permit_pk PRIMARY KEY (scope_key, work_id, lease_generation)
) WITH (fillfactor = 85);

COMMENT ON TABLE durable.permit IS 'Who might cause which effect, since when, and what became of it.';
COMMENT ON COLUMN durable.permit.lease_owner IS 'Null: made from evidence, since the row of that effect was lost with a restored store.';

-- The application has to be told that a Work has ended. Written by the transaction that ends it, be it a worker's, the application's or an operator's; removed
-- by the transaction in which the application is told.
CREATE TABLE durable.completion_event
(
    due_at       timestamptz NOT NULL DEFAULT pg_catalog.clock_timestamp(),
    scope_key    bigint      NOT NULL,
    contract_key bigint      NOT NULL,
    revision     integer     NOT NULL,
    attempts        integer     NOT NULL DEFAULT 0,
    work_id      uuid        NOT NULL,
    code         text,
    CONSTRAINT completion_event_pk PRIMARY KEY (scope_key, work_id, revision)
);

COMMENT ON TABLE durable.completion_event IS 'An end of a Work that its application has not been told of yet.';
COMMENT ON COLUMN durable.completion_event.revision IS 'That of the Work when it ended: it can be run again and end again.';
COMMENT ON COLUMN durable.completion_event.code IS 'Why the application could not be told at the last try.';

CREATE INDEX completion_event_due_idx ON durable.completion_event (contract_key, due_at);

-- The end of a Work is the removal of its dispatch row: no way to end one can forget the notice.
CREATE FUNCTION durable.insert_completion_event() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path = ''
AS
$$
BEGIN
    INSERT INTO durable.completion_event (scope_key, contract_key, revision, work_id)
    VALUES (OLD.scope_key, OLD.contract_key, OLD.revision, OLD.work_id);
    RETURN NULL;
END
$$;

CREATE TRIGGER dispatch_completion_event_trg
    AFTER DELETE ON durable.dispatch
    FOR EACH ROW WHEN (OLD.notify_on_completion) EXECUTE FUNCTION durable.insert_completion_event();

-- Events that no other row tells: suspensions, decisions of people, late reports.
CREATE TABLE durable.work_event
(
    recorded_at      timestamptz NOT NULL DEFAULT pg_catalog.clock_timestamp(),
    entry            bigint      NOT NULL GENERATED ALWAYS AS IDENTITY,
    scope_key        bigint      NOT NULL,
    lease_generation integer     NOT NULL,
    work_id          uuid        NOT NULL,
    event            text        NOT NULL,
    code             text,
    actor            text,
    reason           text,
    CONSTRAINT work_event_pk PRIMARY KEY (scope_key, work_id, entry)
);

CREATE TABLE durable.operator_command
(
    scope_key         bigint      NOT NULL,
    command_id        text        COLLATE "C" NOT NULL,
    fingerprint       bytea       NOT NULL,
    kind              text        NOT NULL,
    work_id           uuid,
    actor             text        NOT NULL,
    reason            text        NOT NULL,
    affected          bigint      NOT NULL,
    performed_at      timestamptz NOT NULL DEFAULT pg_catalog.clock_timestamp(),
    CONSTRAINT operator_command_pk PRIMARY KEY (scope_key, command_id),
    CONSTRAINT operator_command_command_id_check CHECK (length(command_id) BETWEEN 1 AND 200),
    CONSTRAINT operator_command_fingerprint_check CHECK (octet_length(fingerprint) = 32),
    CONSTRAINT operator_command_actor_check CHECK (length(actor) BETWEEN 1 AND 200),
    CONSTRAINT operator_command_reason_check CHECK (length(reason) BETWEEN 1 AND 2000)
);

COMMENT ON TABLE durable.operator_command IS 'A decision of a person or a reconciler, by its own id: sent twice, it is done once.';
CREATE INDEX operator_command_performed_at_idx ON durable.operator_command (scope_key, performed_at);

COMMENT ON COLUMN durable.operator_command.affected IS 'How many Works it has changed.';

CREATE TRIGGER work_event_immutable_trg
    BEFORE UPDATE OR TRUNCATE ON durable.work_event
    FOR EACH STATEMENT EXECUTE FUNCTION durable.reject_change();
CREATE TRIGGER permit_immutable_trg
    BEFORE UPDATE OF granted_at, scope_key, lease_generation, attempt, epoch_no, work_id, lease_owner ON durable.permit
    FOR EACH STATEMENT EXECUTE FUNCTION durable.reject_change();
CREATE TRIGGER permit_no_truncate_trg
    BEFORE TRUNCATE ON durable.permit
    FOR EACH STATEMENT EXECUTE FUNCTION durable.reject_change();

-- A transaction names the scopes that it works for in the setting durable.scopes, as '{key,key}'; the rows of all other
-- scopes do not exist for it. The sub-select reads the setting once per statement. IS TRUE keeps PostgreSQL from using
-- the rule to find rows: it would read a whole tenant. Unset or empty means: no row.
DO
$$
    DECLARE
        scope_owned text;
    BEGIN
        FOREACH scope_owned IN ARRAY ARRAY ['scope', 'work', 'dispatch', 'permit', 'work_event', 'operator_command',
            'completion_event']
            LOOP
                EXECUTE format('ALTER TABLE durable.%I ENABLE ROW LEVEL SECURITY', scope_owned);
                EXECUTE format('ALTER TABLE durable.%I FORCE ROW LEVEL SECURITY', scope_owned);
                EXECUTE format('CREATE POLICY scope_isolation ON durable.%I USING ((scope_key = ANY '
                    '((SELECT nullif(current_setting(''durable.scopes'', true), '''')::bigint[])::bigint[])) IS TRUE)',
                    scope_owned);
            END LOOP;
    END
$$;

REVOKE ALL ON ALL FUNCTIONS IN SCHEMA durable FROM PUBLIC;
REVOKE ALL ON ALL TABLES IN SCHEMA durable FROM PUBLIC;
