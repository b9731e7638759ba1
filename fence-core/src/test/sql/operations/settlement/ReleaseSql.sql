-- ReleaseSql.OPEN_OPERATIONS
select
  durable.unmatched_outcome.reference,
  durable.unmatched_outcome.provider_key,
  (
    select durable.all_references.work_id
    from durable.all_references
    where (
      durable.all_references.reference = durable.unmatched_outcome.reference
      and (((
        :scope_key in (
          0, durable.all_references.scope_key
        )
        and durable.all_references.contract_name = any (
          cast(
            :contracts
            as text[]
          )
        )
      )) is true)
    )
    fetch next 1 rows only
  ) as job
from durable.unmatched_outcome
where (
  durable.unmatched_outcome.scope_key = :scope_key
  and (pg_catalog.string_to_array(durable.unmatched_outcome.contracts, ',') && cast(
    :contracts
    as text[]
  ))
  and durable.unmatched_outcome.acknowledged_at is null
);

-- ReleaseSql.READ_CLOCK
select pg_catalog.clock_timestamp() as now;
