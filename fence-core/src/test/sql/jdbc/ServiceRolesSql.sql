-- ServiceRolesSql.ROLES
with services as (
  select g.grantee as oid, a.attname::text as service
  from pg_catalog.pg_namespace n
    join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relname = 'service_role'
    join pg_catalog.pg_attribute a on a.attrelid = c.oid
    cross join lateral pg_catalog.aclexplode(a.attacl) as g
  where n.nspname = 'durable' and g.grantee not in (0, c.relowner)
  union all
  select n.nspowner, 'owner' from pg_catalog.pg_namespace n where n.nspname = 'durable')
select s.service, r.rolname, pg_catalog.quote_ident(r.rolname) as identifier, r.rolconnlimit,
  r.rolsuper or r.rolbypassrls as bypasses_rls,
  pg_catalog.pg_has_role(r.oid, 'USAGE') as is_current
from services s join pg_catalog.pg_roles r on r.oid = s.oid
order by s.service, r.rolname
;
