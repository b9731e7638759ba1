-- DoctorSql.BACKEND
select pg_backend_pid()::bigint as number;

-- DoctorSql.CONNECTIONS
select count(*) as number,
  current_setting('max_connections')::bigint
    - current_setting('superuser_reserved_connections')::bigint as max
from pg_catalog.pg_stat_activity a
where a.backend_type = 'client backend'
;

-- DoctorSql.OLD_TRANSACTIONS
select t.name, t.seconds
from (select 'session ' || a.pid || ' of ' || coalesce(a.usename, 'an unknown role') as name,
        extract(epoch from clock_timestamp() - a.xact_start)::bigint as seconds
      from pg_catalog.pg_stat_activity a
      where a.datname = current_database() and a.pid <> pg_backend_pid()
        and a.backend_type = 'client backend' and a.xact_start is not null
      union all
      select 'prepared transaction ' || p.gid,
        extract(epoch from clock_timestamp() - p.prepared)::bigint
      from pg_catalog.pg_prepared_xacts p
      where p.database = current_database()) as t
where t.seconds >= :max_age_seconds
order by t.seconds desc
limit 10
;

-- DoctorSql.OLD_WORK
select durable.store.epoch_no
from durable.store
where exists (
  select 1 as one
  from durable.dispatch_queue
  where (
    durable.dispatch_queue.state = cast('ready' as durable.dispatch_state)
    and durable.dispatch_queue.epoch_no < durable.store.epoch_no
  )
);

-- DoctorSql.OLD_WORKERS
select durable.worker.display_name
from durable.worker
  join durable.store
    on durable.store.active_epoch <> durable.worker.epoch
where (
  durable.worker.stopped_at is null
  and durable.worker.heartbeat_at > clock_timestamp() - interval '1 minute'
)
order by durable.worker.display_name
fetch next 10 rows only;

-- DoctorSql.ROLES
with grants as (
  select c.relname::text as object, g.grantee, g.privilege_type
  from pg_catalog.pg_namespace n
    join pg_catalog.pg_class c on c.relnamespace = n.oid
    cross join lateral pg_catalog.aclexplode(c.relacl) as g
  where n.nspname = 'durable' and g.grantee <> c.relowner
  union all
  select f.proname::text, g.grantee, g.privilege_type
  from pg_catalog.pg_namespace n
    join pg_catalog.pg_proc f on f.pronamespace = n.oid
    cross join lateral pg_catalog.aclexplode(f.proacl) as g
  where n.nspname = 'durable' and g.grantee <> f.proowner),
services as (
  select g.grantee as oid,
    case when bool_or(g.object = 'completion_event' and g.privilege_type = 'DELETE') then 'runtime'
      when bool_or(g.object = 'dispatch' and g.privilege_type = 'DELETE') then 'operator'
      when bool_or(g.object = 'remove_workers') then 'retention'
      when bool_or(g.object = 'due_completion_event') then 'dispatcher'
      when bool_or(g.object = 'all_scopes') then 'viewer' end as service
  from grants g
  group by g.grantee
  union all
  select n.nspowner, 'owner' from pg_catalog.pg_namespace n where n.nspname = 'durable')
select s.service, r.rolname as role_name, r.rolconnlimit as connection_limit,
  current_database()::text as name, r.rolsuper or r.rolbypassrls as bypasses_rls
from services s join pg_catalog.pg_roles r on r.oid = s.oid
where s.service is not null
order by s.service, r.rolname
;

-- DoctorSql.SERVER
select s.name, s.setting
from pg_catalog.pg_settings s
where s.name in ('fsync', 'full_page_writes', 'autovacuum') and s.setting = 'off'
union all
select 'standby', 'on' where pg_is_in_recovery()
;

-- DoctorSql.SETTINGS
select s.name, coalesce(own.value,
    case when s.source in ('default', 'configuration file', 'command line', 'override',
      'environment variable') then s.setting else s.boot_val end) as setting
from pg_catalog.pg_settings s
  left join lateral (
    select substr(c.text, strpos(c.text, '=') + 1) as value
    from pg_catalog.pg_db_role_setting d
      cross join lateral unnest(d.setconfig) as c (text)
    where c.text like s.name || '=%'
      and d.setdatabase in (0, (select b.oid from pg_catalog.pg_database b
                                where b.datname = current_database()))
      and d.setrole in (0, (select r.oid from pg_catalog.pg_roles r where r.rolname = :role))
    order by d.setrole <> 0 desc, d.setdatabase <> 0 desc
    limit 1) as own on true
where s.name in ('lock_timeout', 'statement_timeout',
  'idle_in_transaction_session_timeout', 'synchronous_commit',
  'default_transaction_isolation', 'default_transaction_read_only')
;
