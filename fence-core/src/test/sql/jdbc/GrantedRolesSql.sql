-- GrantedRolesSql.SERVICE_ROLES
select case when not bool_or(pg_catalog.pg_has_role(g.grantee, 'USAGE'))
  then string_agg(pg_catalog.pg_get_userbyid(g.grantee) || ' is its ' || a.attname || ' role', ', ' order by a.attname desc)
  end as roles
from pg_catalog.pg_namespace n
  join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relname = 'service_role'
  join pg_catalog.pg_attribute a on a.attrelid = c.oid
  cross join lateral pg_catalog.aclexplode(a.attacl) as g
where n.nspname = 'durable' and g.grantee not in (0, c.relowner) and a.attname in ('runtime', 'operator')
;
