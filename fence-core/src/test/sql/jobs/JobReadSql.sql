-- JobReadSql.COUNT_PERMITS[0]: JobReadSql.PERMIT_COUNTS

-- JobReadSql.DISPATCH_ROWS
select
  job.work_id as job_id,
  found.due_at,
  found.leased_at,
  found.lease_expires_at,
  found.deadline_at,
  found.not_before,
  found.retry_until,
  found.repeat_until,
  found.cancel_requested_at,
  found.reconcile_at,
  found.quiet_since,
  found.worker_timeout,
  found.failover_no,
  found.revision,
  found.lease_generation,
  found.attempt,
  found.lost_lease_count,
  found.decode_failure_count,
  found.reconcile_count,
  found.rank,
  found.state,
  found.reason,
  found.effect,
  found.probe,
  found.rejected,
  found.lease_owner,
  found.awaited_worker,
  found.failover_id,
  found.lost_generation,
  found.enqueue_failover_no,
  found.blocked,
  found.ordering_position,
  found.ordering_key,
  found.was_spared,
  found.lookup_ruled_out
from
  unnest(cast(
    :job_scope_key
    as bigint[]
  ), cast(
    :job_work_id
    as uuid[]
  ), cast(
    :job_operations
    as text[]
  )) with ordinality as job (scope_key, work_id, operations, ordinality),
  lateral (
    select
      durable.dispatch.due_at,
      durable.dispatch.leased_at,
      durable.dispatch.lease_expires_at,
      durable.dispatch.deadline_at,
      durable.dispatch.not_before,
      durable.dispatch.retry_until,
      durable.dispatch.repeat_until,
      durable.dispatch.cancel_requested_at,
      durable.dispatch.reconcile_at,
      durable.dispatch.quiet_since,
      durable.dispatch.worker_timeout,
      durable.dispatch.failover_no,
      durable.dispatch.revision,
      durable.dispatch.lease_generation,
      durable.dispatch.attempt,
      durable.dispatch.lost_lease_count,
      durable.dispatch.decode_failure_count,
      durable.dispatch.reconcile_count,
      durable.dispatch.rank,
      durable.dispatch.state,
      durable.dispatch.reason,
      durable.dispatch.effect,
      durable.dispatch.probe,
      durable.dispatch.rejected,
      durable.dispatch.lease_owner,
      durable.dispatch.awaited_worker,
      durable.dispatch.failover_id,
      durable.dispatch.lost_generation,
      durable.dispatch.enqueue_failover_no,
      durable.dispatch.blocked,
      durable.dispatch.ordering_position,
      durable.dispatch.ordering_key,
      durable.dispatch.was_spared,
      durable.dispatch.lookup_ruled_out
    from durable.dispatch
    where (
      durable.dispatch.scope_key = job.scope_key
      and durable.dispatch.work_id = job.work_id
    )
    offset 0 rows
  ) as found;

-- JobReadSql.FAILOVERS
select
  pg_catalog.clock_timestamp() as now,
  durable.latest_failover.failover_no,
  durable.failover.failover_id,
  durable.failover.lost_after,
  durable.failover.detected_at,
  durable.failover.kind,
  durable.failover.sends_intact,
  durable.failover.lossless,
  durable.failover.synchronous,
  durable.failover.confirmed_at,
  durable.failover.acknowledged_at,
  durable.failover.actor,
  durable.failover.reason,
  durable.failover.is_copy
from durable.latest_failover
  left outer join durable.failover
    on durable.failover.failover_id > 0
order by durable.failover.failover_id;

-- JobReadSql.LOCK[0]
select 1 as one
from
  (with recursive job (scope_key, work_id) as
(select job.scope_key, job.work_id
  from unnest(cast(
    :job_scope_key
    as bigint[]
  ), cast(
    :job_work_id
    as uuid[]
  ), cast(
    :job_operations
    as text[]
  )) with ordinality as job (scope_key, work_id, operations, ordinality) union all select job.scope_key, later.replaced_by from job, lateral (select durable.work.replaced_by
  from durable.work
  where (
    durable.work.scope_key = job.scope_key
    and durable.work.work_id = job.work_id
    and durable.work.replaced_by is not null
  )
  offset 0 rows) later)
select * from job order by 1, 2) as job,
  lateral (
    select 1 as one
    from durable.work
    where (
      durable.work.scope_key = job.scope_key
      and durable.work.work_id = job.work_id
    )
    for no key update
  ) as locked;

-- JobReadSql.LOCK[1]
select 1 as one
from
  (with recursive job (scope_key, work_id) as
(select job.scope_key, job.work_id
  from unnest(cast(
    :job_scope_key
    as bigint[]
  ), cast(
    :job_work_id
    as uuid[]
  ), cast(
    :job_operations
    as text[]
  )) with ordinality as job (scope_key, work_id, operations, ordinality) union all select job.scope_key, later.replaced_by from job, lateral (select durable.work.replaced_by
  from durable.work
  where (
    durable.work.scope_key = job.scope_key
    and durable.work.work_id = job.work_id
    and durable.work.replaced_by is not null
  )
  offset 0 rows) later)
select * from job order by 1, 2) as job,
  lateral (
    select 1 as one
    from durable.dispatch
    where (
      durable.dispatch.scope_key = job.scope_key
      and durable.dispatch.work_id = job.work_id
    )
    for update
  ) as locked;

-- JobReadSql.OUTCOMES
select
  job.work_id as job_id,
  found.recorded_at,
  found.window_start,
  found.window_end,
  found.scope_key,
  found.entry,
  found.lease_generation,
  found.revision,
  found.failover_id,
  found.kind,
  found.provider_safety,
  found.work_id,
  found.source,
  found.reference,
  found.code,
  found.result,
  found.destination,
  found.amount
from
  unnest(cast(
    :job_scope_key
    as bigint[]
  ), cast(
    :job_work_id
    as uuid[]
  ), cast(
    :job_operations
    as text[]
  )) with ordinality as job (scope_key, work_id, operations, ordinality),
  lateral (
    select
      durable.outcome.recorded_at,
      durable.outcome.window_start,
      durable.outcome.window_end,
      durable.outcome.scope_key,
      durable.outcome.entry,
      durable.outcome.lease_generation,
      durable.outcome.revision,
      durable.outcome.failover_id,
      durable.outcome.kind,
      durable.outcome.provider_safety,
      durable.outcome.work_id,
      durable.outcome.source,
      durable.outcome.reference,
      durable.outcome.code,
      durable.outcome.result,
      durable.outcome.destination,
      durable.outcome.amount
    from durable.outcome
    where (
      durable.outcome.scope_key = job.scope_key
      and durable.outcome.work_id = job.work_id
    )
    offset 0 rows
  ) as found;

-- JobReadSql.PERMITS
select
  job.work_id as job_id,
  found.lease_generation,
  found.attempt,
  found.state,
  found.lease_owner,
  found.code,
  found.result,
  found.reference,
  found.report,
  found.revision,
  found.provider_safety,
  found.window_start,
  found.window_end,
  found.destination,
  found.handed_off,
  found.file
from
  unnest(cast(
    :job_scope_key
    as bigint[]
  ), cast(
    :job_work_id
    as uuid[]
  ), cast(
    :job_operations
    as text[]
  )) with ordinality as job (scope_key, work_id, operations, ordinality),
  lateral (
    select
      durable.permit.lease_generation,
      durable.permit.attempt,
      durable.permit.state,
      durable.permit.lease_owner,
      durable.permit.code,
      durable.permit.result,
      durable.permit.reference,
      durable.permit.report,
      durable.permit.revision,
      durable.permit.provider_safety,
      durable.permit.window_start,
      durable.permit.window_end,
      durable.permit.destination,
      (h.handoff_id is not null) as handed_off,
      h.file_id as file
    from durable.permit
      left outer join lateral (
        select durable.handoff.handoff_id, durable.handoff.file_id
        from durable.handoff
        where (
          durable.handoff.scope_key = job.scope_key
          and durable.handoff.work_id = job.work_id
          and durable.handoff.lease_generation = durable.permit.lease_generation
          and not (durable.handoff.awaits_file)
        )
        fetch next 1 rows only
      ) as h
        on true
    where (
      durable.permit.scope_key = job.scope_key
      and durable.permit.work_id = job.work_id
    )
    offset 0 rows
  ) as found;

-- JobReadSql.PERMIT_COUNTS
select
  job.work_id as job_id,
  found.permit_count
from
  unnest(cast(
    :job_scope_key
    as bigint[]
  ), cast(
    :job_work_id
    as uuid[]
  ), cast(
    :job_operations
    as text[]
  )) with ordinality as job (scope_key, work_id, operations, ordinality),
  lateral (
    select cast(
      ((count(*) + coalesce(pg_catalog.sum(pg_catalog.octet_length(durable.permit.result)), 0) / 1024) + (
        select coalesce(pg_catalog.sum(pg_catalog.octet_length(durable.outcome.result)), 0) / 1024
        from durable.outcome
        where (
          durable.outcome.scope_key = job.scope_key
          and durable.outcome.work_id = job.work_id
        )
      ))
      as int
    ) as permit_count
    from durable.permit
    where (
      durable.permit.scope_key = job.scope_key
      and durable.permit.work_id = job.work_id
    )
    offset 0 rows
  ) as found;

-- JobReadSql.READ[0]: JobReadSql.DISPATCH_ROWS
-- JobReadSql.READ[1]: JobReadSql.WORK_ROWS
-- JobReadSql.READ[2]: JobReadSql.PERMITS
-- JobReadSql.READ[3]: JobReadSql.OUTCOMES
-- JobReadSql.READ[4]: JobReadSql.UNMATCHED
-- JobReadSql.READ[5]: JobReadSql.ROUTES
-- JobReadSql.READ[6]: JobReadSql.FAILOVERS

-- JobReadSql.ROUTES
select
  job.work_id as job_id,
  found.changed_at,
  found.scope_key,
  found.idempotency_window,
  found.provider_safety,
  found.contract_name,
  found.destination,
  found.has_reconciler,
  found.lookup_delay
from
  unnest(cast(
    :job_scope_key
    as bigint[]
  ), cast(
    :job_work_id
    as uuid[]
  ), cast(
    :job_operations
    as text[]
  )) with ordinality as job (scope_key, work_id, operations, ordinality),
  lateral (
    select
      durable.route.changed_at,
      durable.route.scope_key,
      durable.route.idempotency_window,
      durable.route.provider_safety,
      durable.route.contract_name,
      durable.route.destination,
      (durable.reconciler.contract_name is not null) as has_reconciler,
      durable.reconciler.lookup_delay
    from durable.route
      left outer join durable.reconciler
        on durable.reconciler.contract_name = durable.route.contract_name
    where (
      durable.route.scope_key = job.scope_key
      and durable.route.contract_name = (
        select durable.work.contract_name
        from durable.work
        where (
          durable.work.scope_key = job.scope_key
          and durable.work.work_id = job.work_id
        )
      )
      and exists (
        select 1 as one
        from durable.latest_failover
        where durable.latest_failover.failover_no > 0
      )
    )
    offset 0 rows
  ) as found;

-- JobReadSql.UNMATCHED
select
  job.work_id as job_id,
  found.recorded_at,
  found.check_at,
  found.acknowledged_at,
  found.window_start,
  found.window_end,
  found.scope_key,
  found.lease_generation,
  found.kind,
  found.provider_safety,
  found.id,
  found.provider_key,
  found.contracts,
  found.result_format,
  found.source,
  found.reference,
  found.code,
  found.result,
  found.destination,
  found.actor,
  found.reason
from
  unnest(cast(
    :job_scope_key
    as bigint[]
  ), cast(
    :job_work_id
    as uuid[]
  ), cast(
    :job_operations
    as text[]
  )) with ordinality as job (scope_key, work_id, operations, ordinality),
  lateral (
    select
      facts.recorded_at,
      facts.check_at,
      facts.acknowledged_at,
      facts.window_start,
      facts.window_end,
      facts.scope_key,
      facts.lease_generation,
      facts.kind,
      facts.provider_safety,
      facts.id,
      facts.provider_key,
      facts.contracts,
      facts.result_format,
      facts.source,
      facts.reference,
      facts.code,
      facts.result,
      facts.destination,
      facts.actor,
      facts.reason
    from
      durable.work,
      lateral (
        select
          durable.unmatched_outcome.recorded_at,
          durable.unmatched_outcome.check_at,
          durable.unmatched_outcome.acknowledged_at,
          durable.unmatched_outcome.window_start,
          durable.unmatched_outcome.window_end,
          durable.unmatched_outcome.scope_key,
          durable.unmatched_outcome.lease_generation,
          durable.unmatched_outcome.kind,
          durable.unmatched_outcome.provider_safety,
          durable.unmatched_outcome.id,
          durable.unmatched_outcome.provider_key,
          durable.unmatched_outcome.contracts,
          durable.unmatched_outcome.result_format,
          durable.unmatched_outcome.source,
          durable.unmatched_outcome.reference,
          durable.unmatched_outcome.code,
          durable.unmatched_outcome.result,
          durable.unmatched_outcome.destination,
          durable.unmatched_outcome.actor,
          durable.unmatched_outcome.reason
        from durable.unmatched_outcome
        where (
          (((
            durable.unmatched_outcome.scope_key in (
              0, job.scope_key
            )
            and (durable.work.contract_name = any (pg_catalog.string_to_array(durable.unmatched_outcome.contracts, ',')))
          )) is true)
          and durable.unmatched_outcome.provider_key = durable.work.provider_key
        )
        union all
        select
          by_reference.recorded_at,
          by_reference.check_at,
          by_reference.acknowledged_at,
          by_reference.window_start,
          by_reference.window_end,
          by_reference.scope_key,
          by_reference.lease_generation,
          by_reference.kind,
          by_reference.provider_safety,
          by_reference.id,
          by_reference.provider_key,
          by_reference.contracts,
          by_reference.result_format,
          by_reference.source,
          by_reference.reference,
          by_reference.code,
          by_reference.result,
          by_reference.destination,
          by_reference.actor,
          by_reference.reason
        from
          (
            select distinct pg_catalog.string_to_table(job.operations, pg_catalog.chr(10)) as job_reference
          ) as job_references,
          lateral (
            select
              durable.unmatched_outcome.recorded_at,
              durable.unmatched_outcome.check_at,
              durable.unmatched_outcome.acknowledged_at,
              durable.unmatched_outcome.window_start,
              durable.unmatched_outcome.window_end,
              durable.unmatched_outcome.scope_key,
              durable.unmatched_outcome.lease_generation,
              durable.unmatched_outcome.kind,
              durable.unmatched_outcome.provider_safety,
              durable.unmatched_outcome.id,
              durable.unmatched_outcome.provider_key,
              durable.unmatched_outcome.contracts,
              durable.unmatched_outcome.result_format,
              durable.unmatched_outcome.source,
              durable.unmatched_outcome.reference,
              durable.unmatched_outcome.code,
              durable.unmatched_outcome.result,
              durable.unmatched_outcome.destination,
              durable.unmatched_outcome.actor,
              durable.unmatched_outcome.reason
            from durable.unmatched_outcome
            where (
              (((
                durable.unmatched_outcome.scope_key in (
                  0, job.scope_key
                )
                and (durable.work.contract_name = any (pg_catalog.string_to_array(durable.unmatched_outcome.contracts, ',')))
              )) is true)
              and durable.unmatched_outcome.provider_key is null
              and durable.unmatched_outcome.reference = job_references.job_reference
            )
            offset 0 rows
          ) as by_reference
        offset 0 rows
      ) as facts
    where (
      durable.work.scope_key = job.scope_key
      and durable.work.work_id = job.work_id
    )
    offset 0 rows
  ) as found;

-- JobReadSql.WORK_ROWS
select
  found.job_id,
  found.position,
  found.enqueued_at,
  found.scope_key,
  found.finished_at,
  found.deadline_at,
  found.not_before,
  found.cancel_requested_at,
  found.ordering_position,
  found.revision,
  found.failover_no,
  found.final_state,
  found.effect,
  found.rank,
  found.rejected,
  found.yes_reported,
  found.own_doubt,
  found.reference,
  found.work_id,
  found.ordering_key,
  found.code,
  found.replaces,
  found.replaced_by,
  found.earlier_effect,
  found.job_contract_key,
  found.is_purged,
  found.is_scope_disabled,
  found.awaits_callback,
  c.contract_key,
  c.name,
  c.version,
  c.payload_format,
  c.result_format,
  c.provider_safety,
  c.max_attempts,
  c.retry_initial,
  c.retry_maximum,
  c.max_age,
  c.lease_duration,
  c.attempt_timeout,
  c.idempotency_window,
  c.retry_jitter,
  c.has_callback
from (
  select
    job.work_id as job_id,
    row_number() over (partition by w.job_contract_key) as position,
    w.enqueued_at,
    w.scope_key,
    w.finished_at,
    w.deadline_at,
    w.not_before,
    w.cancel_requested_at,
    w.ordering_position,
    w.revision,
    w.failover_no,
    w.final_state,
    w.effect,
    w.rank,
    w.rejected,
    w.yes_reported,
    w.own_doubt,
    w.reference,
    w.work_id,
    w.ordering_key,
    w.code,
    w.replaces,
    w.replaced_by,
    w.earlier_effect,
    w.job_contract_key,
    w.is_purged,
    w.is_scope_disabled,
    w.awaits_callback
  from
    unnest(cast(
      :job_scope_key
      as bigint[]
    ), cast(
      :job_work_id
      as uuid[]
    ), cast(
      :job_operations
      as text[]
    )) with ordinality as job (scope_key, work_id, operations, ordinality),
    lateral (
      select
        durable.work.enqueued_at,
        durable.work.scope_key,
        durable.work.finished_at,
        durable.work.deadline_at,
        durable.work.not_before,
        durable.work.cancel_requested_at,
        durable.work.ordering_position,
        durable.work.revision,
        durable.work.failover_no,
        durable.work.final_state,
        durable.work.effect,
        durable.work.rank,
        durable.work.rejected,
        durable.work.yes_reported,
        durable.work.own_doubt,
        durable.work.reference,
        durable.work.work_id,
        durable.work.ordering_key,
        durable.work.code,
        durable.work.replaces,
        durable.work.replaced_by,
        durable.work.earlier_effect,
        durable.work.contract_key as job_contract_key,
        (durable.work.payload is null) as is_purged,
        (
          select (durable.scope.disabled_at is not null)
          from durable.scope
          where durable.scope.scope_key = durable.work.scope_key
        ) as is_scope_disabled,
        ((
          select 1 as one
          from durable.completion_event
          where (
            durable.completion_event.scope_key = job.scope_key
            and durable.completion_event.work_id = job.work_id
          )
          fetch next 1 rows only
        ) is not null) as awaits_callback
      from durable.work
      where (
        durable.work.scope_key = job.scope_key
        and durable.work.work_id = job.work_id
      )
      offset 0 rows
    ) as w
) as found
  left outer join lateral (
    select
      durable.contract.contract_key,
      durable.contract.name,
      durable.contract.version,
      durable.contract.payload_format,
      durable.contract.result_format,
      durable.contract.provider_safety,
      durable.contract.max_attempts,
      durable.contract.retry_initial,
      durable.contract.retry_maximum,
      durable.contract.max_age,
      durable.contract.lease_duration,
      durable.contract.attempt_timeout,
      durable.contract.idempotency_window,
      durable.contract.retry_jitter,
      (((
        select (durable.callback.declared_at is null)
        from durable.callback
        where durable.callback.contract_name = durable.contract.name
      )) is not true) as has_callback
    from durable.contract
    where (
      durable.contract.contract_key = found.job_contract_key
      and found.position = 1
    )
    offset 0 rows
  ) as c
    on true;
