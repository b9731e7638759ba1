-- TenantSchemaSql.INSPECT
select pg_catalog.current_schema()::text,
  (select pg_catalog.min(used.relname::text)
   from pg_catalog.pg_class used
   where used.oid = any (array(select relation from pg_catalog.pg_locks where pid = pg_catalog.pg_backend_pid()))
     and used.relnamespace = template.oid and used.relkind in ('r', 'p', 'v', 'm', 'f')
     and pg_catalog.to_regclass(pg_catalog.format('%I.%I', tenant.nspname, used.relname)) is not null),
  exists (select from pg_catalog.pg_operator where oprnamespace = template.oid)
from pg_catalog.pg_namespace tenant
  left join pg_catalog.pg_namespace template on template.nspname = :template::name and template.oid <> tenant.oid
where tenant.nspname = :tenant::name
;

-- TenantSchemaSql.RUN_TRIGGERS_AND_INSPECT[0]
SET CONSTRAINTS ALL IMMEDIATE;

-- TenantSchemaSql.RUN_TRIGGERS_AND_INSPECT[1]: TenantSchemaSql.INSPECT

-- TenantSchemaSql.SET_SEARCH_PATH
select pg_catalog.set_config('search_path', (
    select pg_catalog.string_agg(pg_catalog.quote_ident(entry), ', ' order by place)
    from pg_catalog.unnest(nspname || pg_catalog.array_remove(pg_catalog.current_schemas(false), :template::name))
      with ordinality as path (entry, place)), true)
from pg_catalog.pg_namespace
where nspname = :tenant::name and pg_catalog.has_schema_privilege(oid, 'USAGE')
;
