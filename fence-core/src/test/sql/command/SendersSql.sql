-- SendersSql.WITHOUT_LEASE
select sender.display_name
from durable.worker as sender
where case
  when (
    (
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
    ) is not null
    or sender.heartbeat_at <= (greatest(
      (
        select max(durable.failover.detected_at)
        from durable.failover
        where durable.failover.sends_intact = false
      ),
      (
        select max(durable.epoch.activated_at)
        from durable.epoch
        where durable.epoch.epoch_no > 1
      )
    ) + (
      select max(durable.contract.lease_duration)
      from durable.contract
    ))
  ) then (
    (((
      select durable.worker.pooled
      from durable.worker
        join durable.live_worker
          on durable.live_worker.worker_id = durable.worker.worker_id
      where durable.worker.worker_id = sender.worker_id
    )) is true)
    or durable.has_session(worker := sender.worker_id)
  )
  else false
end
order by sender.display_name;
