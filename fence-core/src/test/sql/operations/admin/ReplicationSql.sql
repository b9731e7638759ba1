-- ReplicationSql.PREAMBLE
select
  (case
    when pg_catalog.current_setting('synchronous_commit') in (
      'on', 'remote_apply'
    ) then ''
    else pg_catalog.set_config('synchronous_commit', 'on', true)
  end || pg_catalog.set_config('client_min_messages', 'warning', true)),
  pg_catalog.pg_advisory_xact_lock_shared(7521414230330205697),
  durable.check_server();

-- ReplicationSql.SETTINGS
select
  durable.server.timeline,
  durable.server.synchronous,
  durable.server.detect_snapshots,
  exists (select from pg_catalog.pg_stat_replication r where r.pid not in (select active_pid from pg_catalog.pg_replication_slots where slot_type = 'logical' and active)) as has_standbys,
  pg_catalog.current_setting('synchronous_standby_names') as standby_names
from durable.server;

-- ReplicationSql.SET_DETECT_SNAPSHOTS[0]: ReplicationSql.PREAMBLE
-- ReplicationSql.SET_DETECT_SNAPSHOTS[1]
update durable.server
set
  detect_snapshots = :enabled;

-- ReplicationSql.SET_DETECT_SNAPSHOTS[2]
insert into durable.server_start
default values
on conflict
do nothing;

-- ReplicationSql.SET_SYNCHRONOUS[0]: ReplicationSql.PREAMBLE
-- ReplicationSql.SET_SYNCHRONOUS[1]
update durable.server
set
  synchronous = :enabled;

-- ReplicationSql.UNACKNOWLEDGED
select durable.failover.failover_id, durable.failover.kind, durable.failover.detected_at, durable.failover.is_copy
from durable.failover
where durable.failover.acknowledged_at is null
order by durable.failover.failover_id;
