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

-- FailoverSql.ANSWERS
select
  durable.failover_answer.failover_id,
  durable.failover_answer.worker_id,
  durable.failover_answer.committed_at,
  durable.failover_answer.confirms,
  durable.failover_answer.display_name
from durable.failover_answer
order by durable.failover_answer.display_name, durable.failover_answer.worker_id;

-- FailoverSql.CONFIRM_NO_DATA_LOSS
select durable.confirm_no_data_loss(:failover_id, :actor, :reason);

-- FailoverSql.COUNT_BY_FAILOVER
select
  durable.unfinished_work.failover_id,
  cast(
    count(*)
    as bigint
  ) as row_count
from durable.unfinished_work
where (
  durable.unfinished_work.scope_key = any (
    cast(
      :scope_keys
      as bigint[]
    )
  )
  and durable.unfinished_work.failover_id is not null
)
group by durable.unfinished_work.failover_id;

-- FailoverSql.COUNT_CALLBACKS
select cast(
  count(*)
  as bigint
) as row_count
from durable.completion_event
where durable.completion_event.scope_key = any (
  cast(
    :scope_keys
    as bigint[]
  )
);

-- FailoverSql.FINISHED_AND_AMBIGUOUS
select durable.work.work_id
from durable.work
where (
  durable.work.scope_key = :scope_key
  and durable.work.work_id > cast(:work_id as uuid)
  and durable.work.effect = cast('unknown' as durable.effect)
  and (case when durable.work.payload is not null then true else false end)
)
order by durable.work.work_id
fetch next :limit rows only;

-- FailoverSql.LIST
select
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
from durable.failover
order by durable.failover.failover_id desc;

-- FailoverSql.PENDING
select durable.pending_failover() as kind;

-- FailoverSql.UNFINISHED_AND_AMBIGUOUS
select durable.dispatch.work_id
from durable.dispatch
where (
  durable.dispatch.scope_key = :scope_key
  and durable.dispatch.work_id > cast(:work_id as uuid)
  and (
    durable.dispatch.effect = cast('unknown' as durable.effect)
    or durable.dispatch.failover_no <> (
      select durable.server.failover_no
      from durable.server
      where durable.server.singleton
    )
  )
)
order by durable.dispatch.work_id
fetch next :limit rows only;
