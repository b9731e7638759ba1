-- SessionRoleSql.BYPASS_ATTRIBUTES
select distinct p.attribute
from pg_catalog.pg_roles r
  cross join lateral (values ('SUPERUSER', r.rolsuper), ('BYPASSRLS', r.rolbypassrls))
    as p (attribute, enabled)
where r.rolname in (current_user, session_user) and p.enabled
order by 1
;
