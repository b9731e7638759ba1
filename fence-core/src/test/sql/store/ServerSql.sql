-- ServerSql.READ
select
  durable.server.system_id,
  durable.server.timeline,
  (
    select max(durable.failover.failover_id)
    from durable.failover
    where durable.failover.acknowledged_at is null
  ) as unacknowledged
from durable.server;
