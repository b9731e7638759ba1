-- DoctorSql.BACKEND
select pg_backend_pid()::bigint as number;

-- DoctorSql.CONNECTIONS
select count(*) as number,
  current_setting('max_connections')::bigint
    - current_setting('superuser_reserved_connections')::bigint as most
from pg_catalog.pg_stat_activity a
where a.backend_type = 'client backend'
;

-- DoctorSql.OLD_TRANSACTIONS[0]
select t.name, t.seconds
from (select 'session ' || a.pid || ' of ' || coalesce(a.usename, 'an unknown login') as name,
        extract(epoch from clock_timestamp() - a.xact_start)::bigint as seconds
      from pg_catalog.pg_stat_activity a
      where a.datname = current_database() and a.pid <> pg_backend_pid()
        and a.backend_type = 'client backend' and a.xact_start is not null
      union all
      select 'prepared transaction ' || p.gid,
        extract(epoch from clock_timestamp() - p.prepared)::bigint
      from pg_catalog.pg_prepared_xacts p
      where p.database = current_database()) as t
where t.seconds >= :longest
order by t.seconds desc
limit 10
;

-- DoctorSql.OLD_WORK
select 1::bigint as number
where exists (select from durable.dispatch_queue p
              where p.state = 'ready' and p.epoch_no < (select s.epoch_no from durable.store s))
;

-- DoctorSql.OLD_WORKERS
select w.display_name as name
from durable.worker w join durable.store s on s.active_epoch <> w.epoch
where w.stopped_at is null and w.heartbeat_at > clock_timestamp() - interval '1 minute'
order by 1
limit 10
;

-- DoctorSql.ROLES
with given as (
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
    case when bool_or(g.object = 'notice' and g.privilege_type = 'DELETE') then 'runtime'
      when bool_or(g.object = 'dispatch' and g.privilege_type = 'DELETE') then 'operator'
      when bool_or(g.object = 'remove_workers') then 'retention'
      when bool_or(g.object = 'due_completion_event') then 'dispatcher'
      when bool_or(g.object = 'all_scopes') then 'viewer' end as service
  from given g
  group by g.grantee
  union all
  select n.nspowner, 'owner' from pg_catalog.pg_namespace n where n.nspname = 'durable')
select s.service, r.rolname as role_name, r.rolconnlimit as connection_limit,
  current_database()::text as name, r.rolsuper or r.rolbypassrls as powerful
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

-- DoctorSql.SETTINGS[0]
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
