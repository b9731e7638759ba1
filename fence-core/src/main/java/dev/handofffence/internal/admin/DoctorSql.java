package dev.handofffence.internal.admin;

import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.resultQuery;

import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import org.jooq.Field;
import org.jooq.impl.SQLDataType;

/** Questions of the doctor to PostgreSQL's catalogs and the store. */
final class DoctorSql {

  static final Field<String> SERVICE = field(name("service"), SQLDataType.VARCHAR);
  static final Field<String> ROLE = field(name("role_name"), SQLDataType.VARCHAR);
  static final Field<Integer> LIMIT = field(name("connection_limit"), SQLDataType.INTEGER);
  static final Field<Boolean> POWERFUL = field(name("powerful"), SQLDataType.BOOLEAN);
  static final Field<String> NAME = field(name("name"), SQLDataType.VARCHAR);
  static final Field<String> SETTING = field(name("setting"), SQLDataType.VARCHAR);
  static final Field<Long> SECONDS = field(name("seconds"), SQLDataType.BIGINT);
  static final Field<Long> NUMBER = field(name("number"), SQLDataType.BIGINT);
  static final Field<Long> MOST = field(name("most"), SQLDataType.BIGINT);

  /** The logins of the services, known by a grant that only they have, and the schema's owner. */
  static final Statement ROLES =
      Statement.ofRows(
          resultQuery(
                  """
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
                      case when bool_or(g.object = 'completion_event' and g.privilege_type = 'DELETE') then 'runtime'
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
                  """)
              .coerce(SERVICE, ROLE, LIMIT, NAME, POWERFUL));

  /**
   * The settings with which the sessions of a role begin in this database. Changes of the asking
   * session do not count.
   */
  static final Script SETTINGS =
      Script.of(
          Statement.ofRows(
              resultQuery(
                      """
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
                            and d.setrole in (0, (select r.oid from pg_catalog.pg_roles r where r.rolname = {0}))
                          order by d.setrole <> 0 desc, d.setdatabase <> 0 desc
                          limit 1) as own on true
                      where s.name in ('lock_timeout', 'statement_timeout',
                        'idle_in_transaction_session_timeout', 'synchronous_commit',
                        'default_transaction_isolation', 'default_transaction_read_only')
                      """,
                      param("role", SQLDataType.VARCHAR))
                  .coerce(NAME, SETTING)));

  /** Open transactions of others in this database, also those of two-phase commit. */
  static final Script OLD_TRANSACTIONS =
      Script.of(
          Statement.ofRows(
              resultQuery(
                      """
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
                      where t.seconds >= {0}
                      order by t.seconds desc
                      limit 10
                      """,
                      param("longest", SQLDataType.BIGINT))
                  .coerce(NAME, SECONDS)));

  /** Settings of the server with which commits can be lost, or tables grow for ever. */
  static final Statement SERVER =
      Statement.ofRows(
          resultQuery(
                  """
                  select s.name, s.setting
                  from pg_catalog.pg_settings s
                  where s.name in ('fsync', 'full_page_writes', 'autovacuum') and s.setting = 'off'
                  union all
                  select 'standby', 'on' where pg_is_in_recovery()
                  """)
              .coerce(NAME, SETTING));

  static final Statement CONNECTIONS =
      Statement.ofRows(
          resultQuery(
                  """
                  select count(*) as number,
                    current_setting('max_connections')::bigint
                      - current_setting('superuser_reserved_connections')::bigint as most
                  from pg_catalog.pg_stat_activity a
                  where a.backend_type = 'client backend'
                  """)
              .coerce(NUMBER, MOST));

  /** Workers that report and were started in an older epoch. */
  static final Statement OLD_WORKERS =
      Statement.ofRows(
          resultQuery(
                  """
                  select w.display_name as name
                  from durable.worker w join durable.store s on s.active_epoch <> w.epoch
                  where w.stopped_at is null and w.heartbeat_at > clock_timestamp() - interval '1 minute'
                  order by 1
                  limit 10
                  """)
              .coerce(NAME));

  /** One row when Work waits since the last change of the epoch. */
  static final Statement OLD_WORK =
      Statement.ofRows(
          resultQuery(
                  """
                  select 1::bigint as number
                  where exists (select from durable.dispatch_queue p
                                where p.state = 'ready' and p.epoch_no < (select s.epoch_no from durable.store s))
                  """)
              .coerce(NUMBER));

  /** The process that serves this session. */
  static final Statement BACKEND =
      Statement.ofRows(resultQuery("select pg_backend_pid()::bigint as number").coerce(NUMBER));

  private DoctorSql() {}
}
