-- TenantSchemaSql.SET_SEARCH_PATH
select pg_catalog.set_config('search_path', (
    select pg_catalog.string_agg(pg_catalog.quote_ident(entry), ', ' order by place)
    from pg_catalog.unnest(nspname || pg_catalog.array_remove(pg_catalog.current_schemas(false), :template::name))
      with ordinality as path (entry, place)), true)
from pg_catalog.pg_namespace
where nspname = :tenant::name and pg_catalog.has_schema_privilege(oid, 'USAGE')
;
