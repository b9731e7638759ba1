-- The privileges of each service role. db/roles/grant-roles.sql grants them, and WorkStore.check() verifies them.
-- A migration that adds a privilege replaces this view. Keep one row per object and privilege, sorted by object.
SELECT durable.lock_exclusively(durable.epoch_lock_key(), interval '60 seconds');

-- Unlike a table of role names, a privilege follows a renamed role. Unlike a table privilege, a column privilege cannot
-- come from GRANT ON ALL TABLES or from default privileges.
CREATE VIEW durable.service_role WITH (security_invoker = true) AS
SELECT true AS dispatcher, true AS runtime, true AS operator, true AS retention, true AS viewer;

COMMENT ON VIEW durable.service_role IS 'Identifies the service roles: each has a privilege on the column of its service.';

CREATE VIEW durable.service_grant WITH (security_invoker = true) AS
SELECT g.service, g.privilege, pg_catalog.string_to_array(g.columns, ' ') AS columns, g.object
FROM (VALUES
          -- Polls for due jobs in all scopes. Cannot read application data.
          ('dispatcher', 'contract', 'SELECT', NULL),
          ('dispatcher', 'dispatch_queue', 'SELECT', NULL),
          ('dispatcher', 'due_completion_event', 'SELECT', NULL),
          ('dispatcher', 'service_grant', 'SELECT', NULL),
          ('dispatcher', 'service_role', 'SELECT', 'dispatcher'),
          ('dispatcher', 'store', 'SELECT', NULL),
          -- Enqueues, claims, hands off, finishes and cancels jobs.
          ('runtime', 'completion_event', 'DELETE', NULL),
          ('runtime', 'completion_event', 'INSERT', NULL),
          ('runtime', 'completion_event', 'SELECT', NULL),
          ('runtime', 'completion_event', 'UPDATE', 'due_at attempts code'),
          ('runtime', 'contract', 'INSERT', NULL),
          ('runtime', 'contract', 'SELECT', NULL),
          ('runtime', 'dispatch', 'DELETE', NULL),
          ('runtime', 'dispatch', 'INSERT', NULL),
          ('runtime', 'dispatch', 'SELECT', NULL),
          ('runtime', 'dispatch', 'UPDATE', NULL),
          ('runtime', 'epoch_lock_key', 'EXECUTE', NULL),
          ('runtime', 'handoff', 'INSERT', NULL),
          ('runtime', 'handoff', 'SELECT', NULL),
          ('runtime', 'integrity_problems', 'EXECUTE', NULL),
          ('runtime', 'operator_command', 'INSERT', NULL),
          ('runtime', 'operator_command', 'SELECT', NULL),
          ('runtime', 'permit', 'INSERT', NULL),
          ('runtime', 'permit', 'SELECT', NULL),
          ('runtime', 'permit', 'UPDATE', 'state settled_at code result'),
          ('runtime', 'read_scope', 'EXECUTE', NULL),
          ('runtime', 'require_current_snapshot', 'EXECUTE', NULL),
          ('runtime', 'scope', 'INSERT', 'scope_key scope_id'),
          ('runtime', 'scope', 'SELECT', NULL),
          ('runtime', 'scope_key', 'EXECUTE', NULL),
          ('runtime', 'service_grant', 'SELECT', NULL),
          ('runtime', 'service_role', 'SELECT', 'runtime'),
          ('runtime', 'store', 'SELECT', NULL),
          ('runtime', 'work', 'INSERT', NULL),
          ('runtime', 'work', 'SELECT', NULL),
          ('runtime', 'work', 'UPDATE', 'finished_at deadline_at not_before final_state revision code'),
          ('runtime', 'work_event', 'INSERT', NULL),
          ('runtime', 'work_event', 'SELECT', NULL),
          ('runtime', 'work_history', 'SELECT', NULL),
          ('runtime', 'work_state', 'SELECT', NULL),
          ('runtime', 'work_status', 'SELECT', NULL),
          ('runtime', 'worker', 'INSERT', NULL),
          ('runtime', 'worker', 'SELECT', NULL),
          ('runtime', 'worker', 'UPDATE', 'heartbeat_at idle_until drain_requested_at stopped_at'),
          -- Reads everything, changes jobs and scopes, and records commands.
          ('operator', 'all_scopes', 'SELECT', NULL),
          ('operator', 'completion_event', 'INSERT', NULL),
          ('operator', 'completion_event', 'SELECT', NULL),
          ('operator', 'contract', 'SELECT', NULL),
          ('operator', 'dispatch', 'DELETE', NULL),
          ('operator', 'dispatch', 'INSERT', NULL),
          ('operator', 'dispatch', 'SELECT', NULL),
          ('operator', 'dispatch', 'UPDATE', NULL),
          ('operator', 'epoch', 'SELECT', NULL),
          ('operator', 'epoch_lock_key', 'EXECUTE', NULL),
          ('operator', 'handoff', 'SELECT', NULL),
          ('operator', 'integrity_problems', 'EXECUTE', NULL),
          ('operator', 'lock_exclusively', 'EXECUTE', NULL),
          ('operator', 'lock_holders', 'EXECUTE', NULL),
          ('operator', 'operator_command', 'INSERT', NULL),
          ('operator', 'operator_command', 'SELECT', NULL),
          ('operator', 'permit', 'INSERT', NULL),
          ('operator', 'permit', 'SELECT', NULL),
          ('operator', 'permit', 'UPDATE', 'state settled_at code result'),
          ('operator', 'scope', 'SELECT', NULL),
          ('operator', 'scope', 'UPDATE', 'disabled_at disabled_by disable_reason'),
          ('operator', 'scope_key', 'EXECUTE', NULL),
          ('operator', 'service_grant', 'SELECT', NULL),
          ('operator', 'service_role', 'SELECT', 'operator'),
          ('operator', 'store', 'SELECT', NULL),
          ('operator', 'work', 'SELECT', NULL),
          ('operator', 'work', 'UPDATE', 'finished_at deadline_at not_before final_state revision code'),
          ('operator', 'work_event', 'INSERT', NULL),
          ('operator', 'work_event', 'SELECT', NULL),
          ('operator', 'work_history', 'SELECT', NULL),
          ('operator', 'work_state', 'SELECT', NULL),
          ('operator', 'worker', 'SELECT', NULL),
          ('operator', 'worker', 'UPDATE', 'drain_requested_at'),
          -- Read-only access to what the operator role can read.
          ('viewer', 'all_scopes', 'SELECT', NULL),
          ('viewer', 'completion_event', 'SELECT', NULL),
          ('viewer', 'contract', 'SELECT', NULL),
          ('viewer', 'dispatch', 'SELECT', NULL),
          ('viewer', 'epoch', 'SELECT', NULL),
          ('viewer', 'handoff', 'SELECT', NULL),
          ('viewer', 'operator_command', 'SELECT', NULL),
          ('viewer', 'permit', 'SELECT', NULL),
          ('viewer', 'scope', 'SELECT', NULL),
          ('viewer', 'service_grant', 'SELECT', NULL),
          ('viewer', 'service_role', 'SELECT', 'viewer'),
          ('viewer', 'store', 'SELECT', NULL),
          ('viewer', 'work', 'SELECT', NULL),
          ('viewer', 'work_event', 'SELECT', NULL),
          ('viewer', 'work_history', 'SELECT', NULL),
          ('viewer', 'work_state', 'SELECT', NULL),
          ('viewer', 'worker', 'SELECT', NULL),
          -- Executes the purge and erasure functions. Cannot read application data.
          ('retention', 'erase_scope', 'EXECUTE', NULL),
          ('retention', 'erase_work', 'EXECUTE', NULL),
          ('retention', 'remove_expired_keys', 'EXECUTE', NULL),
          ('retention', 'remove_finished_work', 'EXECUTE', NULL),
          ('retention', 'remove_workers', 'EXECUTE', NULL),
          ('retention', 'service_grant', 'SELECT', NULL),
          ('retention', 'service_role', 'SELECT', 'retention')
     ) AS g (service, object, privilege, columns);

COMMENT ON VIEW durable.service_grant IS 'The exact privileges of each service role. A null column list means all columns.';

REVOKE ALL ON durable.service_grant, durable.service_role FROM PUBLIC;
