-- ScopeListSql.LIST
select
  durable.all_scopes.scope_key,
  durable.all_scopes.scope_id,
  durable.all_scopes.created_at,
  durable.all_scopes.disabled_at,
  durable.all_scopes.disabled_by,
  durable.all_scopes.disable_reason,
  durable.all_scopes.moved_at,
  durable.all_scopes.moved_by,
  durable.all_scopes.move_reason
from durable.all_scopes
where durable.all_scopes.scope_id > :scope_id
order by durable.all_scopes.scope_id
fetch next :limit rows only;

-- ScopeListSql.MOVED
select moved.scope_key
from
  unnest(cast(
    :scope_keys
    as bigint[]
  )) as batch (scope_key),
  lateral (
    select durable.all_scopes.scope_key
    from durable.all_scopes
    where (
      durable.all_scopes.scope_key = batch.scope_key
      and durable.all_scopes.moved_at is not null
    )
    fetch next 1 rows only
  ) as moved;
