-- FailoverSql.ACKNOWLEDGE
update durable.failover
set
  acknowledged_at = pg_catalog.clock_timestamp(),
  actor = :actor,
  reason = :reason
where (
  durable.failover.failover_id = :failover_id
  and durable.failover.acknowledged_at is null
);

-- FailoverSql.AMBIGUOUS
select jobs_ambiguous_only_by.scope_id, jobs_ambiguous_only_by.work_id, jobs_ambiguous_only_by.revision
from durable.jobs_ambiguous_only_by(:failover_id);

-- FailoverSql.CONFIRM_NO_DATA_LOSS
select durable.confirm_no_data_loss(
  id := :failover_id,
  confirmed_by := :actor,
  justification := :reason
) as cleared;

-- FailoverSql.COUNT_AMBIGUOUS
select cast(
  count(*)
  as bigint
) as row_count
from durable.jobs_ambiguous_only_by(:failover_id);

-- FailoverSql.COUNT_BY_FAILOVER
select
  durable.dispatch.failover_id,
  cast(
    count(*)
    as bigint
  ) as row_count
from durable.dispatch
where (
  durable.dispatch.scope_key = any (
    cast(
      :scope_keys
      as bigint[]
    )
  )
  and durable.dispatch.ambiguous
  and durable.dispatch.failover_id is not null
)
group by durable.dispatch.failover_id;

-- FailoverSql.LIST
select
  durable.failover.failover_id,
  durable.failover.lost_after,
  durable.failover.detected_at,
  durable.failover.kind,
  durable.failover.lossless,
  durable.failover.ambiguous_jobs,
  durable.failover.acknowledged_at,
  durable.failover.actor,
  durable.failover.reason
from durable.failover
order by durable.failover.failover_id desc;

-- FailoverSql.PENDING
select durable.pending_failover() as kind;

-- FailoverSql.PREPARE_SWITCHOVER
select durable.prepare_switchover((:pause_micros * interval '1 microsecond'));

-- FailoverSql.REQUIRE_DURABLE_COMMIT
select (case
  when pg_catalog.current_setting('synchronous_commit') in (
    'on', 'remote_apply'
  ) then pg_catalog.current_setting('synchronous_commit')
  else pg_catalog.set_config('synchronous_commit', 'on', true)
end || pg_catalog.set_config('client_min_messages', 'warning', true));
