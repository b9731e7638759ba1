-- MigrationHistorySql.CANDIDATES
select n.nspname, c.relname
from pg_catalog.pg_class c
  join pg_catalog.pg_namespace n on n.oid = c.relnamespace
  join pg_catalog.pg_namespace library on library.nspname = 'durable'
where c.relkind = 'r'
  and (n.oid = library.oid
       or c.relowner = library.nspowner
         and pg_catalog.has_schema_privilege(n.oid, 'USAGE')
         and pg_catalog.has_table_privilege(c.oid, 'SELECT'))
  and 3 = (select count(*) from pg_catalog.pg_attribute a
           where a.attrelid = c.oid
             and a.attname in ('installed_rank', 'version', 'description'))
order by n.oid <> library.oid, c.oid
;
