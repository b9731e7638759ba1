-- MatchSql.BEYOND_LIMIT
select
  bound.provider_key as provider_key,
  bound.reference as reference,
  cast(bound.kind as durable.fact_kind) as kind
from unnest(
  cast(
    :bound_scope_key
    as bigint[]
  ),
  cast(
    :bound_contracts
    as text[]
  ),
  cast(
    :bound_provider_key
    as uuid[]
  ),
  cast(
    :bound_result_format
    as text[]
  ),
  cast(
    :bound_kind
    as text[]
  ),
  cast(
    :bound_source
    as text[]
  ),
  cast(
    :bound_lease_generation
    as int[]
  ),
  cast(
    :bound_reference
    as text[]
  ),
  cast(
    :bound_code
    as text[]
  ),
  cast(
    :bound_result
    as bytea[]
  ),
  cast(
    :bound_provider_safety
    as text[]
  ),
  cast(
    :bound_destination
    as text[]
  ),
  cast(
    :bound_window_start
    as timestamp with time zone[]
  ),
  cast(
    :bound_window_end
    as timestamp with time zone[]
  )
) with ordinality as bound (
  scope_key,
  contracts,
  provider_key,
  result_format,
  kind,
  source,
  lease_generation,
  reference,
  code,
  result,
  provider_safety,
  destination,
  window_start,
  window_end,
  ordinality
)
where (
  select 1 as one
  from durable.unmatched_outcome
  where (
    durable.unmatched_outcome.provider_key = bound.provider_key
    and (((
      durable.unmatched_outcome.kind = cast(bound.kind as durable.fact_kind)
      and durable.unmatched_outcome.reference <> bound.reference
    )) is true)
  )
  offset 99 rows
  fetch next 1 rows only
) is not null;

-- MatchSql.FIND
select durable.work.work_id
from durable.work
where (
  durable.work.provider_key = cast(:provider_key as uuid)
  and (((
    durable.work.scope_key = :scope_key
    and durable.work.contract_name = :contract
  )) is true)
)
union
select durable.permit.work_id
from durable.permit
where (
  durable.permit.reference = :reference
  and ((durable.permit.scope_key = :scope_key) is true)
  and :contract = (
    select durable.work.contract_name
    from durable.work
    where (
      durable.work.scope_key = :scope_key
      and durable.work.work_id = durable.permit.work_id
    )
  )
  and cast(:provider_key as uuid) is null
)
union
select durable.outcome.work_id
from durable.outcome
where (
  durable.outcome.reference = :reference
  and ((durable.outcome.scope_key = :scope_key) is true)
  and :contract = (
    select durable.work.contract_name
    from durable.work
    where (
      durable.work.scope_key = :scope_key
      and durable.work.work_id = durable.outcome.work_id
    )
  )
  and cast(:provider_key as uuid) is null
);

-- MatchSql.FIND_OTHER_JOB[0]: ScopedSql.USE_SCOPE
-- MatchSql.FIND_OTHER_JOB[1]: MatchSql.OTHER_JOB

-- MatchSql.INSERT[0]
insert into durable.unmatched_outcome (
  scope_key,
  contracts,
  provider_key,
  result_format,
  kind,
  source,
  lease_generation,
  reference,
  code,
  result,
  provider_safety,
  destination,
  window_start,
  window_end
)
select
  bound.scope_key,
  bound.contracts,
  bound.provider_key,
  bound.result_format,
  cast(bound.kind as durable.fact_kind),
  bound.source,
  bound.lease_generation,
  bound.reference,
  bound.code,
  bound.result,
  cast(bound.provider_safety as durable.provider_safety),
  bound.destination,
  bound.window_start,
  bound.window_end
from unnest(
  cast(
    :bound_scope_key
    as bigint[]
  ),
  cast(
    :bound_contracts
    as text[]
  ),
  cast(
    :bound_provider_key
    as uuid[]
  ),
  cast(
    :bound_result_format
    as text[]
  ),
  cast(
    :bound_kind
    as text[]
  ),
  cast(
    :bound_source
    as text[]
  ),
  cast(
    :bound_lease_generation
    as int[]
  ),
  cast(
    :bound_reference
    as text[]
  ),
  cast(
    :bound_code
    as text[]
  ),
  cast(
    :bound_result
    as bytea[]
  ),
  cast(
    :bound_provider_safety
    as text[]
  ),
  cast(
    :bound_destination
    as text[]
  ),
  cast(
    :bound_window_start
    as timestamp with time zone[]
  ),
  cast(
    :bound_window_end
    as timestamp with time zone[]
  )
) with ordinality as bound (
  scope_key,
  contracts,
  provider_key,
  result_format,
  kind,
  source,
  lease_generation,
  reference,
  code,
  result,
  provider_safety,
  destination,
  window_start,
  window_end,
  ordinality
)
on conflict
do nothing;

-- MatchSql.OTHER_JOB
select durable.permit.work_id
from durable.permit
where (
  durable.permit.reference = :reference
  and ((durable.permit.scope_key = :scope_key) is true)
  and (
    select durable.work.contract_name
    from durable.work
    where (
      durable.work.scope_key = :scope_key
      and durable.work.work_id = cast(:work_id as uuid)
    )
  ) = (
    select durable.work.contract_name
    from durable.work
    where (
      durable.work.scope_key = :scope_key
      and durable.work.work_id = durable.permit.work_id
    )
  )
  and durable.permit.work_id <> cast(:work_id as uuid)
)
union all
select durable.outcome.work_id
from durable.outcome
where (
  durable.outcome.reference = :reference
  and ((durable.outcome.scope_key = :scope_key) is true)
  and (
    select durable.work.contract_name
    from durable.work
    where (
      durable.work.scope_key = :scope_key
      and durable.work.work_id = cast(:work_id as uuid)
    )
  ) = (
    select durable.work.contract_name
    from durable.work
    where (
      durable.work.scope_key = :scope_key
      and durable.work.work_id = durable.outcome.work_id
    )
  )
  and durable.outcome.work_id <> cast(:work_id as uuid)
)
fetch next 1 rows only;

-- MatchSql.POSTPONE
with
  checked as (
    update durable.unmatched_outcome
    set
      check_at = (pg_catalog.clock_timestamp() + least(pg_catalog.clock_timestamp() - durable.unmatched_outcome.recorded_at, interval '1 hour'))
    from unnest(cast(
      :bound_scope_key
      as bigint[]
    ), cast(
      :bound_id
      as uuid[]
    )) with ordinality as bound (scope_key, id, ordinality)
    where (
      (durable.unmatched_outcome.scope_key = any (array [bound.scope_key]))
      and durable.unmatched_outcome.id = bound.id
      and ((durable.unmatched_outcome.check_at <= pg_catalog.clock_timestamp()) is true)
      and exists (
        select 1 as one
        from durable.store
        where (
          durable.store.singleton
          and durable.store.store_id = cast(:store_id as uuid)
          and durable.store.active_epoch = cast(:epoch as uuid)
          and durable.store.schema_version >= 3
          and durable.store.min_writer_version <= 3
        )
      )
    )
    returning durable.unmatched_outcome.scope_key, durable.unmatched_outcome.id, durable.unmatched_outcome.reference
  )
select jobs.job_scope_key, jobs.job_id, checked.reference
from
  checked,
  lateral (
    select
      jobs_of_outcome.job_scope_key,
      jobs_of_outcome.job_id,
      count(*) over () as job_count
    from durable.jobs_of_outcome(checked.scope_key, checked.id)
  ) as jobs
where jobs.job_count = 1;
