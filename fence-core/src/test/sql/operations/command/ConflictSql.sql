-- ConflictSql.ACKNOWLEDGE
with
  deleted as (
    delete from durable.conflict
    using unnest(cast(
      :closing_work_id
      as uuid[]
    ), cast(
      :closing_entry
      as int[]
    )) with ordinality as closing (work_id, entry, ordinality)
    where (
      durable.conflict.scope_key = :scope_key
      and durable.conflict.work_id = closing.work_id
      and durable.conflict.entry = closing.entry
      and durable.conflict.kind = :conflict_kind
    )
    returning
      durable.conflict.work_id,
      durable.conflict.kind,
      0 as lease_generation
  ),
  audit as (
    insert into durable.work_event (
      recorded_at,
      scope_key,
      lease_generation,
      work_id,
      event,
      code,
      actor,
      reason
    )
    select
      pg_catalog.clock_timestamp(),
      :scope_key,
      deleted.lease_generation,
      deleted.work_id,
      :kind,
      deleted.kind,
      :actor,
      :reason
    from deleted
    returning durable.work_event.work_id
  )
select deleted.kind
from deleted;

-- ConflictSql.LIST
select
  newest.entry,
  newest.kind,
  newest.opened_at,
  reported.source,
  reported.reference,
  reported.result,
  reported.amount,
  reported.outcome_code,
  job.work_id,
  job.provider_key,
  job.scope_id,
  job.idempotency_key,
  job.purged,
  job.has_description,
  job.name,
  job.version,
  job.provider_safety,
  job.result_format,
  job.max_attempts,
  job.state,
  job.status,
  job.needs_attention,
  job.next_lookup_at,
  job.looked_up_at,
  job.last_lookup,
  job.is_due,
  job.ordering_key,
  job.blocked_by,
  job.reason,
  job.awaited_worker,
  job.effect,
  job.code,
  job.attempt_code,
  job.revision,
  job.attempt,
  job.last_attempt,
  job.ambiguous,
  job.is_current,
  job.rejected,
  job.is_reversed,
  job.enqueued_at,
  job.changed_at,
  job.due_at,
  job.not_before,
  job.repeat_until,
  job.lease_expires_at,
  job.deadline_at,
  job.cancel_requested_at,
  job.has_failing_call,
  job.has_pending_failover
from
  (
    select
      durable.open_conflict.scope_key,
      durable.open_conflict.work_id,
      durable.open_conflict.entry,
      durable.open_conflict.kind,
      durable.open_conflict.recorded_at,
      durable.open_conflict.job_id,
      durable.open_conflict.opened_at
    from durable.open_conflict
    where (durable.open_conflict.opened_at, durable.open_conflict.job_id, durable.open_conflict.entry, durable.open_conflict.kind) < (cast(:before as timestamp with time zone), cast(:work_id as uuid), :entry, :conflict_kind)
    order by durable.open_conflict.opened_at desc, durable.open_conflict.job_id desc, durable.open_conflict.entry desc, durable.open_conflict.kind desc
    fetch next 1000 rows only
  ) as newest,
  lateral (
    select
      durable.work_state.work_id,
      durable.work_state.provider_key,
      durable.scope.scope_id,
      durable.work_state.idempotency_key,
      durable.work_state.purged,
      durable.work_state.has_description,
      durable.contract.name,
      durable.contract.version,
      coalesce(durable.work_state.declared_safety, durable.contract.provider_safety) as provider_safety,
      durable.contract.result_format,
      durable.contract.max_attempts,
      durable.work_state.state,
      durable.work_state.status,
      durable.work_state.needs_attention,
      durable.work_state.next_lookup_at,
      durable.work_state.looked_up_at,
      case
        when (
          ((durable.work_state.lookup_result = cast('not_found' as durable.lookup_result)) is true)
          and (
            select durable.dispatch.lookup_ruled_out
            from durable.dispatch
            where (
              durable.dispatch.scope_key = durable.work_state.scope_key
              and durable.dispatch.work_id = durable.work_state.work_id
            )
          )
        ) then 'ruled_out'
        else cast(durable.work_state.lookup_result as text)
      end as last_lookup,
      (durable.work_state.due_at <= pg_catalog.statement_timestamp()) as is_due,
      durable.work_state.ordering_key,
      case
        when durable.work_state.blocked then (
          select durable.work.idempotency_key
          from durable.work
          where (
            durable.work.scope_key = durable.work_state.scope_key
            and durable.work.work_id = nullif(
              (
                select durable.dispatch.work_id
                from durable.dispatch
                where (
                  durable.dispatch.scope_key = durable.work_state.scope_key
                  and durable.dispatch.ordering_key = durable.work_state.ordering_key
                )
                order by durable.dispatch.ordering_position
                fetch next 1 rows only
              ),
              durable.work_state.work_id
            )
          )
        )
      end as blocked_by,
      durable.work_state.reason,
      case
        when durable.work_state.state = 'suspended' then coalesce(
          (
            select durable.worker.display_name
            from durable.worker
            where durable.worker.worker_id = durable.work_state.awaited_worker
          ),
          cast(durable.work_state.awaited_worker as text)
        )
      end as awaited_worker,
      durable.work_state.effect,
      durable.work_state.code,
      durable.work_state.attempt_code,
      durable.work_state.revision,
      durable.work_state.attempt,
      case
        when durable.work_state.lease_generation > 0 then (
          select durable.permit.attempt
          from durable.permit
          where (
            durable.permit.scope_key = durable.work_state.scope_key
            and durable.permit.work_id = durable.work_state.work_id
          )
          order by durable.permit.lease_generation desc
          fetch next 1 rows only
        )
      end as last_attempt,
      durable.work_state.ambiguous,
      durable.work_state.is_current,
      durable.work_state.rejected,
      case
        when (
          durable.work_state.finished_at is not null
          and durable.work_state.effect = 'no'
        ) then ((
          select 1 as one
          from durable.outcome
          where (
            durable.outcome.scope_key = durable.work_state.scope_key
            and durable.outcome.work_id = durable.work_state.work_id
            and durable.outcome.kind = cast('reversed' as durable.fact_kind)
          )
          fetch next 1 rows only
        ) is not null)
        else false
      end as is_reversed,
      durable.work_state.enqueued_at,
      coalesce(
        durable.work_state.finished_at,
        case
          when durable.work_state.state = 'suspended' then durable.work_state.due_at
        end,
        (
          select coalesce(durable.permit.resolved_at, durable.permit.ended_at, durable.permit.granted_at)
          from durable.permit
          where (
            durable.permit.scope_key = durable.work_state.scope_key
            and durable.permit.work_id = durable.work_state.work_id
          )
          order by durable.permit.lease_generation desc
          fetch next 1 rows only
        ),
        durable.work_state.enqueued_at
      ) as changed_at,
      durable.work_state.due_at,
      durable.work_state.not_before,
      durable.work_state.repeat_until,
      durable.work_state.lease_expires_at,
      durable.work_state.deadline_at,
      durable.work_state.cancel_requested_at,
      (
        (
          select 1 as one
          from durable.failing_call
          where (
            durable.failing_call.scope_key = durable.work_state.scope_key
            and durable.failing_call.work_id = durable.work_state.work_id
            and durable.failing_call.source = 'callback'
          )
          fetch next 1 rows only
        ) is not null
        or (
          durable.work_state.reason is not null
          and (
            select 1 as one
            from durable.failing_call
            where (
              durable.failing_call.scope_key = durable.work_state.scope_key
              and durable.failing_call.work_id = durable.work_state.work_id
              and durable.failing_call.source = 'reconciler'
            )
            fetch next 1 rows only
          ) is not null
        )
      ) as has_failing_call,
      (case
        when durable.work_state.effect <> 'yes' then (
          select durable.pending_failover()
        )
      end is not null) as has_pending_failover
    from durable.work_state
      join durable.contract
        on durable.contract.contract_key = durable.work_state.contract_key
      join durable.scope
        on durable.scope.scope_key = durable.work_state.scope_key
    where (
      durable.work_state.scope_key = newest.scope_key
      and durable.work_state.work_id = newest.job_id
    )
    offset 0 rows
  ) as job,
  lateral (
    select
      durable.outcome.source,
      durable.outcome.reference,
      durable.outcome.result,
      durable.outcome.amount,
      durable.outcome.code as outcome_code
    from durable.outcome
    where (
      durable.outcome.scope_key = newest.scope_key
      and durable.outcome.work_id = newest.job_id
      and durable.outcome.entry = newest.entry
    )
    offset 0 rows
  ) as reported
order by newest.opened_at desc, newest.job_id desc, newest.entry desc, newest.kind desc;

-- ConflictSql.OF_JOB
select
  newest.entry,
  newest.kind,
  newest.opened_at,
  reported.source,
  reported.reference,
  reported.result,
  reported.amount,
  reported.outcome_code,
  job.work_id,
  job.provider_key,
  job.scope_id,
  job.idempotency_key,
  job.purged,
  job.has_description,
  job.name,
  job.version,
  job.provider_safety,
  job.result_format,
  job.max_attempts,
  job.state,
  job.status,
  job.needs_attention,
  job.next_lookup_at,
  job.looked_up_at,
  job.last_lookup,
  job.is_due,
  job.ordering_key,
  job.blocked_by,
  job.reason,
  job.awaited_worker,
  job.effect,
  job.code,
  job.attempt_code,
  job.revision,
  job.attempt,
  job.last_attempt,
  job.ambiguous,
  job.is_current,
  job.rejected,
  job.is_reversed,
  job.enqueued_at,
  job.changed_at,
  job.due_at,
  job.not_before,
  job.repeat_until,
  job.lease_expires_at,
  job.deadline_at,
  job.cancel_requested_at,
  job.has_failing_call,
  job.has_pending_failover
from
  (
    select
      durable.open_conflict.scope_key,
      durable.open_conflict.work_id,
      durable.open_conflict.entry,
      durable.open_conflict.kind,
      durable.open_conflict.recorded_at,
      durable.open_conflict.job_id,
      durable.open_conflict.opened_at
    from durable.open_conflict
    where (
      durable.open_conflict.scope_key = :scope_key
      and durable.open_conflict.job_id = cast(:work_id as uuid)
    )
    order by durable.open_conflict.opened_at desc, durable.open_conflict.job_id desc, durable.open_conflict.entry desc, durable.open_conflict.kind desc
    fetch next 1000 rows only
  ) as newest,
  lateral (
    select
      durable.work_state.work_id,
      durable.work_state.provider_key,
      durable.scope.scope_id,
      durable.work_state.idempotency_key,
      durable.work_state.purged,
      durable.work_state.has_description,
      durable.contract.name,
      durable.contract.version,
      coalesce(durable.work_state.declared_safety, durable.contract.provider_safety) as provider_safety,
      durable.contract.result_format,
      durable.contract.max_attempts,
      durable.work_state.state,
      durable.work_state.status,
      durable.work_state.needs_attention,
      durable.work_state.next_lookup_at,
      durable.work_state.looked_up_at,
      case
        when (
          ((durable.work_state.lookup_result = cast('not_found' as durable.lookup_result)) is true)
          and (
            select durable.dispatch.lookup_ruled_out
            from durable.dispatch
            where (
              durable.dispatch.scope_key = durable.work_state.scope_key
              and durable.dispatch.work_id = durable.work_state.work_id
            )
          )
        ) then 'ruled_out'
        else cast(durable.work_state.lookup_result as text)
      end as last_lookup,
      (durable.work_state.due_at <= pg_catalog.statement_timestamp()) as is_due,
      durable.work_state.ordering_key,
      case
        when durable.work_state.blocked then (
          select durable.work.idempotency_key
          from durable.work
          where (
            durable.work.scope_key = durable.work_state.scope_key
            and durable.work.work_id = nullif(
              (
                select durable.dispatch.work_id
                from durable.dispatch
                where (
                  durable.dispatch.scope_key = durable.work_state.scope_key
                  and durable.dispatch.ordering_key = durable.work_state.ordering_key
                )
                order by durable.dispatch.ordering_position
                fetch next 1 rows only
              ),
              durable.work_state.work_id
            )
          )
        )
      end as blocked_by,
      durable.work_state.reason,
      case
        when durable.work_state.state = 'suspended' then coalesce(
          (
            select durable.worker.display_name
            from durable.worker
            where durable.worker.worker_id = durable.work_state.awaited_worker
          ),
          cast(durable.work_state.awaited_worker as text)
        )
      end as awaited_worker,
      durable.work_state.effect,
      durable.work_state.code,
      durable.work_state.attempt_code,
      durable.work_state.revision,
      durable.work_state.attempt,
      case
        when durable.work_state.lease_generation > 0 then (
          select durable.permit.attempt
          from durable.permit
          where (
            durable.permit.scope_key = durable.work_state.scope_key
            and durable.permit.work_id = durable.work_state.work_id
          )
          order by durable.permit.lease_generation desc
          fetch next 1 rows only
        )
      end as last_attempt,
      durable.work_state.ambiguous,
      durable.work_state.is_current,
      durable.work_state.rejected,
      case
        when (
          durable.work_state.finished_at is not null
          and durable.work_state.effect = 'no'
        ) then ((
          select 1 as one
          from durable.outcome
          where (
            durable.outcome.scope_key = durable.work_state.scope_key
            and durable.outcome.work_id = durable.work_state.work_id
            and durable.outcome.kind = cast('reversed' as durable.fact_kind)
          )
          fetch next 1 rows only
        ) is not null)
        else false
      end as is_reversed,
      durable.work_state.enqueued_at,
      coalesce(
        durable.work_state.finished_at,
        case
          when durable.work_state.state = 'suspended' then durable.work_state.due_at
        end,
        (
          select coalesce(durable.permit.resolved_at, durable.permit.ended_at, durable.permit.granted_at)
          from durable.permit
          where (
            durable.permit.scope_key = durable.work_state.scope_key
            and durable.permit.work_id = durable.work_state.work_id
          )
          order by durable.permit.lease_generation desc
          fetch next 1 rows only
        ),
        durable.work_state.enqueued_at
      ) as changed_at,
      durable.work_state.due_at,
      durable.work_state.not_before,
      durable.work_state.repeat_until,
      durable.work_state.lease_expires_at,
      durable.work_state.deadline_at,
      durable.work_state.cancel_requested_at,
      (
        (
          select 1 as one
          from durable.failing_call
          where (
            durable.failing_call.scope_key = durable.work_state.scope_key
            and durable.failing_call.work_id = durable.work_state.work_id
            and durable.failing_call.source = 'callback'
          )
          fetch next 1 rows only
        ) is not null
        or (
          durable.work_state.reason is not null
          and (
            select 1 as one
            from durable.failing_call
            where (
              durable.failing_call.scope_key = durable.work_state.scope_key
              and durable.failing_call.work_id = durable.work_state.work_id
              and durable.failing_call.source = 'reconciler'
            )
            fetch next 1 rows only
          ) is not null
        )
      ) as has_failing_call,
      (case
        when durable.work_state.effect <> 'yes' then (
          select durable.pending_failover()
        )
      end is not null) as has_pending_failover
    from durable.work_state
      join durable.contract
        on durable.contract.contract_key = durable.work_state.contract_key
      join durable.scope
        on durable.scope.scope_key = durable.work_state.scope_key
    where (
      durable.work_state.scope_key = newest.scope_key
      and durable.work_state.work_id = newest.job_id
    )
    offset 0 rows
  ) as job,
  lateral (
    select
      durable.outcome.source,
      durable.outcome.reference,
      durable.outcome.result,
      durable.outcome.amount,
      durable.outcome.code as outcome_code
    from durable.outcome
    where (
      durable.outcome.scope_key = newest.scope_key
      and durable.outcome.work_id = newest.job_id
      and durable.outcome.entry = newest.entry
    )
    offset 0 rows
  ) as reported
order by newest.opened_at desc, newest.job_id desc, newest.entry desc, newest.kind desc;

-- ConflictSql.STILL_OPEN
select closing.ordinality
from
  unnest(cast(
    :closing_work_id
    as uuid[]
  ), cast(
    :closing_entry
    as int[]
  )) with ordinality as closing (work_id, entry, ordinality),
  lateral (
    select durable.conflict.entry
    from durable.conflict
    where (
      durable.conflict.scope_key = :scope_key
      and durable.conflict.work_id = closing.work_id
      and durable.conflict.entry = closing.entry
      and durable.conflict.kind = :conflict_kind
    )
    offset 0 rows
  ) as found;

-- ConflictSql.USE_SCOPES
select
  pg_catalog.set_config(
    'durable.scopes',
    coalesce(
      cast(
        array_agg(distinct newest.scope_key)
        as varchar
      ),
      ''
    ),
    true
  ),
  pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
  pg_catalog.set_config('enable_seqscan', 'off', true),
  pg_catalog.set_config('enable_bitmapscan', 'off', true),
  pg_catalog.set_config('enable_hashjoin', 'off', true),
  pg_catalog.set_config('enable_mergejoin', 'off', true),
  pg_catalog.set_config('enable_material', 'off', true),
  pg_catalog.set_config('enable_memoize', 'off', true),
  pg_catalog.set_config('max_parallel_workers_per_gather', '0', true),
  pg_catalog.set_config('jit', 'off', true)
from (
  select
    durable.open_conflict.scope_key,
    durable.open_conflict.work_id,
    durable.open_conflict.entry,
    durable.open_conflict.kind,
    durable.open_conflict.recorded_at,
    durable.open_conflict.job_id,
    durable.open_conflict.opened_at
  from durable.open_conflict
  where (durable.open_conflict.opened_at, durable.open_conflict.job_id, durable.open_conflict.entry, durable.open_conflict.kind) < (cast(:before as timestamp with time zone), cast(:work_id as uuid), :entry, :conflict_kind)
  order by durable.open_conflict.opened_at desc, durable.open_conflict.job_id desc, durable.open_conflict.entry desc, durable.open_conflict.kind desc
  fetch next 1000 rows only
) as newest;
