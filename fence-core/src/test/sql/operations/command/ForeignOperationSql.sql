-- ForeignOperationSql.ACKNOWLEDGE_FOREIGN
update durable.unmatched_outcome
set
  acknowledged_at = pg_catalog.clock_timestamp(),
  check_at = null,
  actor = :actor,
  reason = :reason
from (
  select u.scope_key, u.id
  from
    unnest(cast(
      :given_id
      as uuid[]
    )) with ordinality as given (id, ordinality),
    lateral (
      select u.scope_key, u.id
      from durable.unmatched_outcome as u
      where (
        u.scope_key = :scope_key
        and u.id = given.id
        and (case when u.acknowledged_at is null then true else false end)
      )
      for no key update
    ) as u
) as locked
where (
  (durable.unmatched_outcome.scope_key = any (array [locked.scope_key]))
  and durable.unmatched_outcome.id = locked.id
)
returning durable.unmatched_outcome.id;

-- ForeignOperationSql.FIND_FOREIGN
select durable.open_foreign_operation.id
from durable.open_foreign_operation
where (
  durable.open_foreign_operation.recorded_at = cast(:recorded_at as timestamp with time zone)
  and durable.open_foreign_operation.id = cast(:outcome_id as uuid)
);

-- ForeignOperationSql.LIST_FOREIGN
select
  durable.open_foreign_operation.scope_id,
  durable.open_foreign_operation.id,
  durable.open_foreign_operation.source,
  durable.open_foreign_operation.kind,
  durable.open_foreign_operation.code,
  durable.open_foreign_operation.reference,
  durable.open_foreign_operation.provider_key,
  durable.open_foreign_operation.contracts,
  durable.open_foreign_operation.recorded_at,
  durable.open_foreign_operation.amount,
  pg_catalog.concat_ws(
    '/',
    durable.open_foreign_operation.contracts,
    durable.open_foreign_operation.source,
    case
      when durable.open_foreign_operation.provider_key is not null then 'keyed'
    end,
    case
      when durable.open_foreign_operation.kind in (
        cast('rejected' as durable.fact_kind), cast('reversed' as durable.fact_kind)
      ) then 'rejected'
    end
  ) as group_id
from durable.open_foreign_operation
where (durable.open_foreign_operation.recorded_at, durable.open_foreign_operation.id) < (cast(:recorded_at as timestamp with time zone), cast(:outcome_id as uuid))
order by durable.open_foreign_operation.recorded_at desc, durable.open_foreign_operation.id desc
fetch next :limit rows only;

-- ForeignOperationSql.WITH_REFERENCE
select
  durable.open_foreign_operation.scope_id,
  durable.open_foreign_operation.id,
  durable.open_foreign_operation.source,
  durable.open_foreign_operation.kind,
  durable.open_foreign_operation.code,
  durable.open_foreign_operation.reference,
  durable.open_foreign_operation.provider_key,
  durable.open_foreign_operation.contracts,
  durable.open_foreign_operation.recorded_at,
  durable.open_foreign_operation.amount,
  pg_catalog.concat_ws(
    '/',
    durable.open_foreign_operation.contracts,
    durable.open_foreign_operation.source,
    case
      when durable.open_foreign_operation.provider_key is not null then 'keyed'
    end,
    case
      when durable.open_foreign_operation.kind in (
        cast('rejected' as durable.fact_kind), cast('reversed' as durable.fact_kind)
      ) then 'rejected'
    end
  ) as group_id
from durable.open_foreign_operation
where durable.open_foreign_operation.reference = :reference
order by durable.open_foreign_operation.recorded_at desc, durable.open_foreign_operation.id desc
fetch next :limit rows only;
