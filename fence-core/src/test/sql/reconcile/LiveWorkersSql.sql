-- LiveWorkersSql.QUERY
select
  sender.lease_owner,
  (((
    (
      select pooled.pooled
      from durable.worker as pooled
        join durable.live_worker
          on durable.live_worker.worker_id = pooled.worker_id
      where pooled.worker_id = sender.lease_owner
    )
    or durable.has_session(worker := sender.lease_owner)
  )) is true) as is_connected,
  durable.worker.heartbeat_at,
  ((cast(:provider_key as uuid) = any (
    durable.worker.overdue_jobs
  )) is true) as is_overdue
from (
  select durable.permit.lease_owner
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
) as sender
  left outer join durable.worker
    on durable.worker.worker_id = sender.lease_owner
order by sender.lease_owner;
