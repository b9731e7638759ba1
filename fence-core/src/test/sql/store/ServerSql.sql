-- ServerSql.READ
select
  durable.server.system_id,
  durable.server.timeline,
  durable.server.failover_no,
  (
    select max(durable.failover.failover_id)
    from durable.failover
    where durable.failover.acknowledged_at is null
  ) as unacknowledged,
  (
    select max(durable.failover.failover_id)
    from durable.failover
    where (
      durable.failover.acknowledged_at is null
      and durable.failover.is_copy
    )
  ) as unacknowledged_copy,
  exists (
    select 1 as one
    from durable.failover
    where (
      durable.failover.failover_id > 0
      and (
        durable.failover.detected_at > (pg_catalog.clock_timestamp() + make_interval(secs => -60))
        or (
          durable.failover.sends_intact = false
          and (
            durable.failover.acknowledged_at is null
            or durable.failover.detected_at > (pg_catalog.clock_timestamp() + make_interval(secs => -3600))
          )
        )
      )
    )
  ) as expects_reviews
from durable.server;
