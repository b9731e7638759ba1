-- Privileges of each service in the schema. db/roles/grant-roles.sql grants it to the host's roles, and the library
-- compares its credentials with it. A migration that adds something for a service replaces the view.
SELECT durable.lock_exclusively(durable.epoch_lock_key(), interval '60 seconds');

CREATE VIEW durable.service_grant WITH (security_invoker = true) AS
SELECT g.service, g.privilege, pg_catalog.string_to_array(g.columns, ' ') AS columns,
       pg_catalog.unnest(pg_catalog.string_to_array(g.objects, ' ')) AS object
FROM (VALUES
          -- Where there is something to do, in every scope. It reads no other row of a tenant.
          ('dispatcher', 'SELECT', NULL, 'store contract dispatch_queue due_completion_event service_grant'),
          -- Accept, take, renew, hand off, end, cancel.
          ('runtime', 'SELECT', NULL, 'store scope contract work dispatch permit work_event operator_command worker completion_event '
              'work_state work_status work_history service_grant'),
          ('runtime', 'INSERT', 'scope_key scope_id', 'scope'),
          ('runtime', 'INSERT', NULL, 'contract work dispatch permit work_event operator_command worker completion_event'),
          ('runtime', 'UPDATE', 'finished_at deadline_at final_state revision code', 'work'),
          ('runtime', 'UPDATE', NULL, 'dispatch'),
          ('runtime', 'DELETE', NULL, 'dispatch completion_event'),
          ('runtime', 'UPDATE', 'due_at attempts code', 'completion_event'),
          ('runtime', 'UPDATE', 'state settled_at code result', 'permit'),
          ('runtime', 'UPDATE', 'heartbeat_at idle_until drain_requested_at '
              'stopped_at', 'worker'),
          ('runtime', 'EXECUTE', NULL, 'epoch_lock_key scope_key read_scope'),
          -- Reads everything, changes Work and scopes, records commands.
          ('operator', 'SELECT', NULL, 'store epoch scope all_scopes contract work dispatch permit work_event '
              'operator_command worker completion_event work_state work_history service_grant'),
          ('operator', 'UPDATE', 'disabled_at disabled_by disable_reason', 'scope'),
          ('operator', 'UPDATE', 'finished_at deadline_at final_state revision code', 'work'),
          ('operator', 'INSERT', NULL, 'dispatch permit work_event operator_command completion_event'),
          ('operator', 'UPDATE', NULL, 'dispatch'),
          ('operator', 'DELETE', NULL, 'dispatch'),
          ('operator', 'UPDATE', 'state settled_at code result', 'permit'),
          ('operator', 'UPDATE', 'drain_requested_at', 'worker'),
          ('operator', 'EXECUTE', NULL, 'epoch_lock_key scope_key lock_exclusively lock_holders'),
          -- Reads the same and changes nothing.
          ('viewer', 'SELECT', NULL, 'store epoch scope all_scopes contract work dispatch permit work_event '
              'operator_command worker completion_event work_state work_history service_grant'),
          -- Its functions remove what is old. It reads no row of a tenant.
          ('retention', 'SELECT', NULL, 'service_grant'),
          ('retention', 'EXECUTE', NULL, 'remove_finished_work remove_expired_keys remove_workers')
     ) AS g (service, privilege, columns, objects);

COMMENT ON VIEW durable.service_grant IS 'What each service may do, and nothing else. No columns: all of them.';

REVOKE ALL ON durable.service_grant FROM PUBLIC;
