-- ServerSql.READ
select
  durable.server.system_id,
  durable.server.timeline,
  (
    select max(durable.failover.failover_id)
    from durable.failover
    where durable.failover.acknowledged_at is null
  ) as unacknowledged,
  (exists (select 1 as one
  from durable.failover
  where (
    durable.failover.failover_id > 0
    and not (durable.failover.lossless)
    and (
      durable.failover.acknowledged_at is null
      or durable.failover.detected_at > (pg_catalog.clock_timestamp() + make_interval(secs => -3600))
    )
  ))) as in_replay_period
from durable.server;
