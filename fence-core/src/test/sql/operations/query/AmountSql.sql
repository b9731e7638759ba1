-- AmountSql.AMOUNTS
select found.scope_key, found.work_id, found.value, found.encrypted_value
from
  unnest(cast(
    :listed_scope_key
    as bigint[]
  ), cast(
    :listed_work_id
    as uuid[]
  )) with ordinality as listed (scope_key, work_id, ordinality),
  lateral (
    select durable.label.scope_key, durable.label.work_id, durable.label.value, durable.label.encrypted_value
    from durable.label
    where (
      durable.label.scope_key = listed.scope_key
      and durable.label.work_id = listed.work_id
      and durable.label.name = '(amount)'
    )
    offset 0 rows
  ) as found;
