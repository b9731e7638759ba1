-- GrantedRolesSql.SERVICE_ROLES
select case when not bool_or(pg_catalog.pg_has_role(g.grantee, 'USAGE'))
  then string_agg(pg_catalog.pg_get_userbyid(g.grantee) || ' is its ' || s.service || ' role', ', ' order by s.service desc)
  end as roles
from (select 'runtime', c.relacl, c.relowner, 'INSERT' from pg_catalog.pg_class c
      where c.relnamespace = (select oid from pg_catalog.pg_namespace where nspname = 'durable')
        and c.relname = 'work'
      union all
      select 'operator', p.proacl, p.proowner, 'EXECUTE' from pg_catalog.pg_proc p
      where p.pronamespace = (select oid from pg_catalog.pg_namespace where nspname = 'durable')
        and p.proname = 'lock_exclusively') as s (service, acl, owner, privilege)
  cross join lateral pg_catalog.aclexplode(s.acl) as g
where g.privilege_type = s.privilege and g.grantee not in (0, s.owner)
;
