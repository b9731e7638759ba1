-- MovedScopeSql.READ
select durable.scope.moved_at
from durable.scope
where durable.scope.scope_key = :scope_key;
