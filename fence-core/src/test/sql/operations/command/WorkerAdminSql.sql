-- WorkerAdminSql.END_SESSIONS
select pg_catalog.pg_terminate_backend(pid)
from (select l.classid::bigint << 32 | l.objid::bigint as lock_key, l.pid
 from pg_catalog.pg_locks l join pg_catalog.pg_database d on d.oid = l.database
 where l.locktype = 'advisory' and l.objsubid = 1 and l.mode = 'ShareLock' and l.granted
   and l.pid is not null and d.datname = pg_catalog.current_database()) as locks
where lock_key = :session_key;

-- WorkerAdminSql.LIST
select
  durable.worker.worker_id,
  durable.worker.display_name,
  durable.worker.epoch,
  durable.worker.started_at,
  durable.worker.heartbeat_at,
  durable.worker.heartbeat_no,
  durable.worker.heartbeat_interval,
  durable.worker.schema_version,
  durable.worker.contracts,
  durable.worker.reconcilers,
  durable.worker.manifest,
  durable.worker.idle_until,
  durable.worker.drain_requested_at,
  durable.worker.pooled,
  durable.worker.overdue_jobs,
  durable.worker.stopped_at,
  durable.worker.digest_key_id,
  durable.worker.key_id,
  durable.worker.decryption_key_ids,
  (pg_catalog.clock_timestamp() - durable.worker.heartbeat_at) as since_heartbeat
from durable.worker
order by durable.worker.heartbeat_at desc
fetch next :limit rows only;

-- WorkerAdminSql.LOCK_EPOCH[0]
select pg_catalog.pg_advisory_xact_lock_shared(7521414230330205697);

-- WorkerAdminSql.SESSIONS
select lock_key, pid
from (select l.classid::bigint << 32 | l.objid::bigint as lock_key, l.pid
 from pg_catalog.pg_locks l join pg_catalog.pg_database d on d.oid = l.database
 where l.locktype = 'advisory' and l.objsubid = 1 and l.mode = 'ShareLock' and l.granted
   and l.pid is not null and d.datname = pg_catalog.current_database()) as locks
order by pid;

-- WorkerAdminSql.SET_DRAINING
update durable.worker
set
  drain_requested_at = case
    when :drain then coalesce(
      durable.worker.drain_requested_at,
      pg_catalog.clock_timestamp()
    )
  end
where (
  durable.worker.worker_id = cast(:worker_id as uuid)
  and durable.worker.stopped_at is null
)
returning durable.worker.worker_id;
