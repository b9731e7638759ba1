-- ScopeListSql.LIST
select
  durable.all_scopes.scope_key,
  durable.all_scopes.scope_id,
  durable.all_scopes.created_at,
  durable.all_scopes.disabled_at,
  durable.all_scopes.disabled_by,
  durable.all_scopes.disable_reason
from durable.all_scopes
where durable.all_scopes.scope_id > :scope_id
order by durable.all_scopes.scope_id
fetch next :limit rows only;
