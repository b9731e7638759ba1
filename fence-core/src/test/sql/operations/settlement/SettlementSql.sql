-- SettlementSql.DESCRIBE
select found.work_id, found.contract_name, found.idempotency_key, found.reference
from
  unnest(cast(
    :job_work_id
    as uuid[]
  )) with ordinality as job (work_id, ordinality),
  lateral (
    select durable.work_state.work_id, durable.work_state.contract_name, durable.work_state.idempotency_key, durable.work_state.reference
    from durable.work_state
    where (
      durable.work_state.scope_key = :scope_key
      and durable.work_state.work_id = job.work_id
    )
    fetch next 1 rows only
  ) as found
order by job.ordinality;

-- SettlementSql.KNOWN_CONTRACTS
select distinct durable.contract.name
from durable.contract
where durable.contract.name = any (
  cast(
    :contracts
    as text[]
  )
);

-- SettlementSql.LATEST_FAILOVER
select (
  select durable.server.failover_no
  from durable.server
  where durable.server.singleton
) as failover_no;

-- SettlementSql.MATCH
select line.ordinality, jobs.scope_key, jobs.work_id, jobs.contract_name
from
  unnest(cast(
    :line_reference
    as text[]
  ), cast(
    :line_provider_key
    as uuid[]
  )) with ordinality as line (reference, provider_key, ordinality),
  lateral (
    (
      select durable.all_provider_keys.scope_key, durable.all_provider_keys.work_id, durable.all_provider_keys.contract_name
      from durable.all_provider_keys
      where (
        durable.all_provider_keys.provider_key = line.provider_key
        and (((
          :scope_key in (
            0, durable.all_provider_keys.scope_key
          )
          and durable.all_provider_keys.contract_name = any (
            cast(
              :contracts
              as text[]
            )
          )
        )) is true)
      )
    )
    union all (
      select distinct named.scope_key, named.work_id, named.contract_name
      from (
        select durable.all_references.scope_key, durable.all_references.work_id, durable.all_references.contract_name
        from durable.all_references
        where (
          durable.all_references.reference = line.reference
          and line.provider_key is null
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
        offset 0 rows
      ) as named
      fetch next 2 rows only
    )
  ) as jobs;

-- SettlementSql.SUCCEEDED
select
  durable.permit.work_id,
  case
    when (
      coalesce(durable.permit.resolved_at, durable.permit.ended_at) >= cast(:from_time as timestamp with time zone)
      and coalesce(durable.permit.resolved_at, durable.permit.ended_at) < cast(:to_time as timestamp with time zone)
    ) then (
      select (durable.work.contract_name = any (
        cast(
          :contracts
          as text[]
        )
      ))
      from durable.work
      where (
        durable.work.scope_key = :scope_key
        and durable.work.work_id = durable.permit.work_id
      )
    )
  end as is_expected,
  (durable.permit.granted_at >= cast(:from_time as timestamp with time zone)) as is_sent_since
from durable.permit
where (
  durable.permit.scope_key = :scope_key
  and durable.permit.work_id > cast(:after as uuid)
  and (
    durable.permit.state = cast('applied' as durable.permit_state)
    or (
      durable.permit.state = cast('unknown' as durable.permit_state)
      and (
        durable.permit.report = cast('accepted' as durable.fact_kind)
        or durable.permit.code in (
          'pending', 'pending_after_repeat'
        )
      )
    )
  )
)
order by durable.permit.work_id
fetch next 2000 rows only;
