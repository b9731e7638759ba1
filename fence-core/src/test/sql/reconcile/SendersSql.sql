-- SendersSql.OF_JOB
select
  senders.sender_id,
  (((
    (
      select pooled.pooled
      from durable.worker as pooled
        join durable.live_worker
          on durable.live_worker.worker_id = pooled.worker_id
      where pooled.worker_id = senders.sender_id
    )
    or durable.has_session(worker := senders.sender_id)
  )) is true) as is_connected,
  sender.heartbeat_at,
  ((cast(:provider_key as uuid) = any (
    sender.overdue_jobs
  )) is true) as is_overdue
from (
  select durable.permit.lease_owner as sender_id
  from durable.permit
  where (
    durable.permit.scope_key = :scope_key
    and durable.permit.work_id = cast(:work_id as uuid)
    and durable.permit.report = cast('unanswered' as durable.fact_kind)
  )
  union
  select durable.worker.worker_id
  from durable.worker
  where (
    durable.worker.overdue_jobs is not null
    and cast(:provider_key as uuid) = any (
      durable.worker.overdue_jobs
    )
  )
  offset 0 rows
) as senders
  left outer join durable.worker as sender
    on sender.worker_id = senders.sender_id
order by senders.sender_id;

-- SendersSql.OF_SCOPE
select
  last.sender_id,
  last.lease_end,
  sender.heartbeat_at,
  (((
    (
      select pooled.pooled
      from durable.worker as pooled
        join durable.live_worker
          on durable.live_worker.worker_id = pooled.worker_id
      where pooled.worker_id = last.sender_id
    )
    or durable.has_session(worker := last.sender_id)
  )) is true) as is_connected,
  ((
    select 1 as one
    from unnest(sender.overdue_jobs) as overdue (provider_key)
    where not ((
      select 1 as one
      from durable.all_provider_keys
      where (
        durable.all_provider_keys.provider_key = overdue.provider_key
        and durable.all_provider_keys.scope_key <> :scope_key
      )
      fetch next 1 rows only
    ) is not null)
    fetch next 1 rows only
  ) is not null) as is_overdue,
  coalesce(
    sender.display_name,
    cast(last.sender_id as text)
  ) as sender_name
from (
  select
    leases.sender_id,
    max(leases.ended_by) as lease_end
  from (
    select
      attempt.lease_owner,
      (attempt.settled_at + (
        select durable.contract.lease_duration
        from durable.contract
        where durable.contract.contract_key = durable.dispatch.contract_key
      ))
    from
      durable.dispatch,
      lateral (
        select durable.permit.lease_owner, durable.permit.settled_at
        from durable.permit
        where (
          durable.permit.scope_key = durable.dispatch.scope_key
          and durable.permit.work_id = durable.dispatch.work_id
          and durable.permit.report = cast('unanswered' as durable.fact_kind)
        )
        offset 0 rows
      ) as attempt
    where (
      durable.dispatch.scope_key = :scope_key
      and durable.dispatch.lease_generation > 0
    )
    union all
    select
      durable.worker.worker_id,
      ((
        select max(durable.failover.detected_at)
        from durable.failover
        where durable.failover.sends_intact = false
      ) + (
        select max(durable.contract.lease_duration)
        from durable.contract
      ))
    from durable.worker
  ) as leases (sender_id, ended_by)
  group by leases.sender_id
) as last
  left outer join durable.worker as sender
    on sender.worker_id = last.sender_id;
