-- LabelSql.INSERT[0]: PlannerSql.OVERRIDE
-- LabelSql.INSERT[1]
insert into durable.label (
  scope_key,
  work_id,
  name,
  value,
  encrypted_value
)
select
  given.scope_key,
  given.work_id,
  given.name,
  given.value,
  given.encrypted_value
from
  unnest(
    cast(
      :given_scope_key
      as bigint[]
    ),
    cast(
      :given_work_id
      as uuid[]
    ),
    cast(
      :given_name
      as text[]
    ),
    cast(
      :given_value
      as text[]
    ),
    cast(
      :given_encrypted_value
      as bytea[]
    )
  ) with ordinality as given (
    scope_key,
    work_id,
    name,
    value,
    encrypted_value,
    ordinality
  ),
  lateral (
    select durable.work.work_id
    from durable.work
    where (
      durable.work.scope_key = given.scope_key
      and durable.work.work_id = given.work_id
      and durable.work.payload is not null
    )
    fetch next 1 rows only
  ) as job
on conflict
do nothing;

-- LabelSql.INSERT[2]: PlannerSql.RESTORE
