-- CountSql.COUNTS
select
  durable.contract.name,
  state,
  code,
  effect,
  cast(
    count(*)
    as bigint
  ) as row_count,
  (pg_catalog.clock_timestamp() - min(since)) as age,
  (pg_catalog.clock_timestamp() - min(first_failure)) as failing_for
from
  unnest(cast(
    :scope_keys
    as bigint[]
  )) as batch (scope_key),
  lateral (
    select
      durable.unfinished_work.contract_key,
      case
        when durable.unfinished_work.state = 'leased' then 'running'
        when durable.unfinished_work.state = 'suspended' then 'needs_attention'
        when durable.unfinished_work.state <> 'ready' then durable.unfinished_work.state
        when durable.unfinished_work.not_before > pg_catalog.statement_timestamp() then 'scheduled'
        when durable.unfinished_work.blocked then 'blocked'
        when (
          durable.unfinished_work.attempt > 0
          or durable.unfinished_work.due_at > pg_catalog.statement_timestamp()
        ) then 'retrying'
        else 'queued'
      end as state,
      coalesce(
        durable.unfinished_work.reason,
        case
          when durable.unfinished_work.lease_generation > 0 then (
            select durable.permit.code
            from durable.permit
            where (
              durable.permit.scope_key = durable.unfinished_work.scope_key
              and durable.permit.work_id = durable.unfinished_work.work_id
              and durable.permit.code is not null
            )
            order by durable.permit.lease_generation desc
            fetch next 1 rows only
          )
        end
      ) as code,
      durable.unfinished_work.effect,
      coalesce(durable.unfinished_work.leased_at, durable.unfinished_work.due_at) as since,
      case
        when (
          durable.unfinished_work.reason is null
          and durable.unfinished_work.lease_generation > 0
        ) then (
          select durable.permit.settled_at
          from durable.permit
          where (
            durable.permit.scope_key = durable.unfinished_work.scope_key
            and durable.permit.work_id = durable.unfinished_work.work_id
            and durable.permit.code is not null
          )
          order by durable.permit.lease_generation asc
          fetch next 1 rows only
        )
      end as first_failure
    from durable.unfinished_work
    where durable.unfinished_work.scope_key = batch.scope_key
    union all
    select
      durable.finished_work.contract_key,
      coalesce(
        cast(durable.finished_work.final_state as text),
        'succeeded'
      ),
      durable.finished_work.code,
      durable.finished_work.effect,
      coalesce(durable.finished_work.finished_at, durable.finished_work.enqueued_at),
      coalesce(durable.finished_work.finished_at, durable.finished_work.enqueued_at)
    from durable.finished_work
    where (
      durable.finished_work.scope_key = batch.scope_key
      and durable.finished_work.unsuccessful
    )
  ) as jobs
    join durable.contract
      on durable.contract.contract_key = jobs.contract_key
group by durable.contract.name, state, code, effect;

-- CountSql.UNFINISHED
select
  durable.contract.name,
  state,
  code,
  effect,
  cast(
    count(*)
    as bigint
  ) as row_count,
  (pg_catalog.clock_timestamp() - min(since)) as age,
  (pg_catalog.clock_timestamp() - min(first_failure)) as failing_for
from
  unnest(cast(
    :scope_keys
    as bigint[]
  )) as batch (scope_key),
  lateral (
    select
      durable.unfinished_work.contract_key,
      case
        when durable.unfinished_work.state = 'leased' then 'running'
        when durable.unfinished_work.state = 'suspended' then 'needs_attention'
        when durable.unfinished_work.state <> 'ready' then durable.unfinished_work.state
        when durable.unfinished_work.not_before > pg_catalog.statement_timestamp() then 'scheduled'
        when durable.unfinished_work.blocked then 'blocked'
        when (
          durable.unfinished_work.attempt > 0
          or durable.unfinished_work.due_at > pg_catalog.statement_timestamp()
        ) then 'retrying'
        else 'queued'
      end as state,
      coalesce(
        durable.unfinished_work.reason,
        case
          when durable.unfinished_work.lease_generation > 0 then (
            select durable.permit.code
            from durable.permit
            where (
              durable.permit.scope_key = durable.unfinished_work.scope_key
              and durable.permit.work_id = durable.unfinished_work.work_id
              and durable.permit.code is not null
            )
            order by durable.permit.lease_generation desc
            fetch next 1 rows only
          )
        end
      ) as code,
      durable.unfinished_work.effect,
      coalesce(durable.unfinished_work.leased_at, durable.unfinished_work.due_at) as since,
      case
        when (
          durable.unfinished_work.reason is null
          and durable.unfinished_work.lease_generation > 0
        ) then (
          select durable.permit.settled_at
          from durable.permit
          where (
            durable.permit.scope_key = durable.unfinished_work.scope_key
            and durable.permit.work_id = durable.unfinished_work.work_id
            and durable.permit.code is not null
          )
          order by durable.permit.lease_generation asc
          fetch next 1 rows only
        )
      end as first_failure
    from durable.unfinished_work
    where durable.unfinished_work.scope_key = batch.scope_key
  ) as jobs
    join durable.contract
      on durable.contract.contract_key = jobs.contract_key
group by durable.contract.name, state, code, effect;
