-- EpochSql.CONNECTED_WORKERS
select durable.worker.display_name
from durable.worker
where (
  durable.worker.stopped_at is null
  and durable.worker.epoch = cast(:expected_epoch as uuid)
  and durable.worker.worker_id in (
    select durable.live_worker.worker_id
    from durable.live_worker
  )
  and (
    (
      durable.worker.pooled
      and durable.worker.heartbeat_at > pg_catalog.pg_postmaster_start_time()
    )
    or durable.has_session(worker := durable.worker.worker_id)
  )
)
order by durable.worker.display_name;

-- EpochSql.ROTATE[0]
select (case
  when pg_catalog.current_setting('synchronous_commit') in (
    'on', 'remote_apply'
  ) then ''
  else pg_catalog.set_config('synchronous_commit', 'on', true)
end || pg_catalog.set_config('client_min_messages', 'warning', true));

-- EpochSql.ROTATE[1]
select durable.lock_exclusively(
  7521414230330205697,
  (:lock_timeout_micros * interval '1 microsecond')
);

-- EpochSql.ROTATE[2]
with
  activated as (
    update durable.store
    set
      active_epoch = cast(:next_epoch as uuid),
      epoch_no = (durable.store.epoch_no + 1)
    where (
      durable.store.active_epoch = cast(:expected_epoch as uuid)
      and durable.store.min_writer_version <= 3
      and durable.store.schema_version >= 3
    )
    returning durable.store.epoch_no
  )
insert into durable.epoch (
  epoch_no,
  epoch,
  previous_epoch,
  actor,
  reason
)
select
  activated.epoch_no,
  cast(:next_epoch as uuid),
  cast(:expected_epoch as uuid),
  :actor,
  :reason
from activated;

-- EpochSql.ROTATE[3]
select durable.add_failover('rotation', null)
from durable.store
where durable.store.active_epoch = cast(:next_epoch as uuid);

-- EpochSql.ROTATE[4]: StoreSql.READ
