-- CountSql.COUNTS
select
  durable.contract.name,
  state,
  code,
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
      durable.dispatch.contract_key,
      case
        when case
          when durable.dispatch.epoch_no <> (
            select durable.store.epoch_no
            from durable.store
          ) then 'suspended'
          when (
            durable.dispatch.reason = cast('awaiting_outcome' as durable.suspend_reason)
            and durable.dispatch.due_at > pg_catalog.clock_timestamp()
          ) then 'pending'
          else cast(durable.dispatch.state as text)
        end = 'leased' then 'running'
        when case
          when durable.dispatch.epoch_no <> (
            select durable.store.epoch_no
            from durable.store
          ) then 'suspended'
          when (
            durable.dispatch.reason = cast('awaiting_outcome' as durable.suspend_reason)
            and durable.dispatch.due_at > pg_catalog.clock_timestamp()
          ) then 'pending'
          else cast(durable.dispatch.state as text)
        end = 'suspended' then 'needs_attention'
        when case
          when durable.dispatch.epoch_no <> (
            select durable.store.epoch_no
            from durable.store
          ) then 'suspended'
          when (
            durable.dispatch.reason = cast('awaiting_outcome' as durable.suspend_reason)
            and durable.dispatch.due_at > pg_catalog.clock_timestamp()
          ) then 'pending'
          else cast(durable.dispatch.state as text)
        end <> 'ready' then case
          when durable.dispatch.epoch_no <> (
            select durable.store.epoch_no
            from durable.store
          ) then 'suspended'
          when (
            durable.dispatch.reason = cast('awaiting_outcome' as durable.suspend_reason)
            and durable.dispatch.due_at > pg_catalog.clock_timestamp()
          ) then 'pending'
          else cast(durable.dispatch.state as text)
        end
        when durable.dispatch.not_before > pg_catalog.statement_timestamp() then 'scheduled'
        when (
          durable.dispatch.attempt > 0
          or durable.dispatch.due_at > pg_catalog.statement_timestamp()
        ) then 'retrying'
        else 'queued'
      end as state,
      case
        when durable.dispatch.state = cast('suspended' as durable.dispatch_state) then cast(durable.dispatch.reason as text)
        when durable.dispatch.epoch_no < (
          select durable.store.epoch_no
          from durable.store
        ) then 'epoch_changed'
        when durable.dispatch.attempt > 0 then (
          select durable.permit.code
          from durable.permit
          where (
            durable.permit.scope_key = durable.dispatch.scope_key
            and durable.permit.work_id = durable.dispatch.work_id
            and durable.permit.code is not null
          )
          order by durable.permit.lease_generation desc
          fetch next 1 rows only
        )
      end as code,
      coalesce(durable.dispatch.leased_at, durable.dispatch.due_at) as since,
      case
        when (
          not (durable.dispatch.state = cast('suspended' as durable.dispatch_state))
          and durable.dispatch.lease_generation > 0
        ) then (
          select durable.permit.settled_at
          from durable.permit
          where (
            durable.permit.scope_key = durable.dispatch.scope_key
            and durable.permit.work_id = durable.dispatch.work_id
            and durable.permit.code is not null
          )
          order by durable.permit.lease_generation asc
          fetch next 1 rows only
        )
      end as first_failure
    from durable.dispatch
    where durable.dispatch.scope_key = batch.scope_key
    union all
    select
      durable.work.contract_key,
      cast(durable.work.final_state as text),
      durable.work.code,
      durable.work.finished_at,
      durable.work.finished_at
    from durable.work
    where (
      durable.work.scope_key = batch.scope_key
      and durable.work.final_state is not null
      and durable.work.payload is not null
    )
  ) as jobs
    join durable.contract
      on durable.contract.contract_key = jobs.contract_key
group by durable.contract.name, state, code;

-- CountSql.UNFINISHED
select
  durable.contract.name,
  state,
  code,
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
      durable.dispatch.contract_key,
      case
        when case
          when durable.dispatch.epoch_no <> (
            select durable.store.epoch_no
            from durable.store
          ) then 'suspended'
          when (
            durable.dispatch.reason = cast('awaiting_outcome' as durable.suspend_reason)
            and durable.dispatch.due_at > pg_catalog.clock_timestamp()
          ) then 'pending'
          else cast(durable.dispatch.state as text)
        end = 'leased' then 'running'
        when case
          when durable.dispatch.epoch_no <> (
            select durable.store.epoch_no
            from durable.store
          ) then 'suspended'
          when (
            durable.dispatch.reason = cast('awaiting_outcome' as durable.suspend_reason)
            and durable.dispatch.due_at > pg_catalog.clock_timestamp()
          ) then 'pending'
          else cast(durable.dispatch.state as text)
        end = 'suspended' then 'needs_attention'
        when case
          when durable.dispatch.epoch_no <> (
            select durable.store.epoch_no
            from durable.store
          ) then 'suspended'
          when (
            durable.dispatch.reason = cast('awaiting_outcome' as durable.suspend_reason)
            and durable.dispatch.due_at > pg_catalog.clock_timestamp()
          ) then 'pending'
          else cast(durable.dispatch.state as text)
        end <> 'ready' then case
          when durable.dispatch.epoch_no <> (
            select durable.store.epoch_no
            from durable.store
          ) then 'suspended'
          when (
            durable.dispatch.reason = cast('awaiting_outcome' as durable.suspend_reason)
            and durable.dispatch.due_at > pg_catalog.clock_timestamp()
          ) then 'pending'
          else cast(durable.dispatch.state as text)
        end
        when durable.dispatch.not_before > pg_catalog.statement_timestamp() then 'scheduled'
        when (
          durable.dispatch.attempt > 0
          or durable.dispatch.due_at > pg_catalog.statement_timestamp()
        ) then 'retrying'
        else 'queued'
      end as state,
      case
        when durable.dispatch.state = cast('suspended' as durable.dispatch_state) then cast(durable.dispatch.reason as text)
        when durable.dispatch.epoch_no < (
          select durable.store.epoch_no
          from durable.store
        ) then 'epoch_changed'
        when durable.dispatch.attempt > 0 then (
          select durable.permit.code
          from durable.permit
          where (
            durable.permit.scope_key = durable.dispatch.scope_key
            and durable.permit.work_id = durable.dispatch.work_id
            and durable.permit.code is not null
          )
          order by durable.permit.lease_generation desc
          fetch next 1 rows only
        )
      end as code,
      coalesce(durable.dispatch.leased_at, durable.dispatch.due_at) as since,
      case
        when (
          not (durable.dispatch.state = cast('suspended' as durable.dispatch_state))
          and durable.dispatch.lease_generation > 0
        ) then (
          select durable.permit.settled_at
          from durable.permit
          where (
            durable.permit.scope_key = durable.dispatch.scope_key
            and durable.permit.work_id = durable.dispatch.work_id
            and durable.permit.code is not null
          )
          order by durable.permit.lease_generation asc
          fetch next 1 rows only
        )
      end as first_failure
    from durable.dispatch
    where durable.dispatch.scope_key = batch.scope_key
  ) as jobs
    join durable.contract
      on durable.contract.contract_key = jobs.contract_key
group by durable.contract.name, state, code;
