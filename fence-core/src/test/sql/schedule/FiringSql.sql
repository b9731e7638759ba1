-- FiringSql.ADVANCE
update durable.schedule
set
  next_at = cast(:next_at as timestamp with time zone),
  next_label = :next_label,
  due_at = greatest(
    pg_catalog.clock_timestamp(),
    (least(cast(:next_at as timestamp with time zone), durable.schedule.run_requested_at) - durable.schedule.clock_offset)
  ),
  error = null
where (
  durable.schedule.scope_key = :scope_key
  and durable.schedule.name = :name
);

-- FiringSql.CHECK_LAST_JOB
select (exists (select 1 as one
from durable.dispatch
where (
  durable.dispatch.scope_key = durable.schedule.scope_key
  and durable.dispatch.work_id = durable.schedule.last_work_id
))) as has_unfinished_job
from durable.schedule
where (
  durable.schedule.scope_key = :scope_key
  and durable.schedule.name = :name
);

-- FiringSql.END_REQUEST
update durable.schedule
set
  run_requested_at = null
where (
  durable.schedule.scope_key = :scope_key
  and durable.schedule.name = :name
);

-- FiringSql.FIND_JOB
select durable.work.work_id
from durable.work
where (
  durable.work.scope_key = :scope_key
  and (durable.work.idempotency_key = any (array [:job_key::text]))
  and durable.work.contract_name = :contract
)
order by durable.work.idempotency_key
fetch next 1 rows only;

-- FiringSql.FIND_JOB_BY_INDEX[0]
select
  pg_catalog.set_config(
    'durable.callers_enable_sort',
    pg_catalog.current_setting('enable_sort'),
    true
  ),
  pg_catalog.set_config('enable_sort', 'off', true);

-- FiringSql.FIND_JOB_BY_INDEX[1]: FiringSql.FIND_JOB
-- FiringSql.FIND_JOB_BY_INDEX[2]
select pg_catalog.set_config(
  'enable_sort',
  coalesce(
    pg_catalog.current_setting('durable.callers_enable_sort', true),
    ''
  ),
  true
);

-- FiringSql.LOCK[0]
select
  case
    when pg_catalog.current_setting('idle_in_transaction_session_timeout') = '0' then pg_catalog.set_config('idle_in_transaction_session_timeout', '60000', true)
  end,
  pg_catalog.set_config('enable_sort', 'off', true);

-- FiringSql.LOCK[1]: FiringSql.LOCK_NEXT_DUE

-- FiringSql.LOCK_BY_NAME
select
  durable.schedule.scope_key,
  durable.schedule.name,
  durable.schedule.new_name,
  durable.schedule.contract_name,
  durable.schedule.contract_version,
  durable.schedule.payload_format,
  durable.schedule.payload,
  durable.schedule.options,
  durable.schedule.key_seed,
  durable.schedule.expression,
  durable.schedule.zone,
  durable.schedule.starts_at,
  durable.schedule.catch_up,
  durable.schedule.overlap,
  durable.schedule.manifest_entry,
  durable.schedule.changed_at,
  durable.schedule.redefined_at,
  durable.schedule.next_at,
  durable.schedule.next_label,
  durable.schedule.due_at,
  durable.schedule.clock_offset,
  durable.schedule.paused,
  durable.schedule.paused_at,
  durable.schedule.resumed_at,
  durable.schedule.last_work_id,
  durable.schedule.last_run_at,
  durable.schedule.last_label,
  durable.schedule.run_requested_at,
  durable.schedule.skipped_runs,
  durable.schedule.last_skipped_at,
  durable.schedule.error,
  durable.schedule.warning,
  (
    select durable.scope.scope_id
    from durable.scope
    where (
      durable.scope.scope_key = :scope_key
      and durable.scope.disabled_at is null
    )
  ) as scope_id,
  (pg_catalog.clock_timestamp() + durable.schedule.clock_offset) as now,
  durable.is_in_use(manifest_entry := durable.schedule.manifest_entry) as is_in_use
from durable.schedule
where (
  durable.schedule.scope_key = :scope_key
  and durable.schedule.name = (
    select coalesce(
      (
        select renamed.name
        from durable.schedule as renamed
        where (
          renamed.scope_key = :scope_key
          and renamed.new_name = :name
        )
      ),
      :name
    )
  )
)
for update;

-- FiringSql.LOCK_NEXT_DUE
select
  durable.schedule.scope_key,
  durable.schedule.name,
  durable.schedule.new_name,
  durable.schedule.contract_name,
  durable.schedule.contract_version,
  durable.schedule.payload_format,
  durable.schedule.payload,
  durable.schedule.options,
  durable.schedule.key_seed,
  durable.schedule.expression,
  durable.schedule.zone,
  durable.schedule.starts_at,
  durable.schedule.catch_up,
  durable.schedule.overlap,
  durable.schedule.manifest_entry,
  durable.schedule.changed_at,
  durable.schedule.redefined_at,
  durable.schedule.next_at,
  durable.schedule.next_label,
  durable.schedule.due_at,
  durable.schedule.clock_offset,
  durable.schedule.paused,
  durable.schedule.paused_at,
  durable.schedule.resumed_at,
  durable.schedule.last_work_id,
  durable.schedule.last_run_at,
  durable.schedule.last_label,
  durable.schedule.run_requested_at,
  durable.schedule.skipped_runs,
  durable.schedule.last_skipped_at,
  durable.schedule.error,
  durable.schedule.warning,
  (
    select durable.scope.scope_id
    from durable.scope
    where (
      durable.scope.scope_key = :scope_key
      and durable.scope.disabled_at is null
    )
  ) as scope_id,
  (pg_catalog.clock_timestamp() + durable.schedule.clock_offset) as now
from durable.schedule
where (
  durable.schedule.scope_key = :scope_key
  and durable.schedule.due_at <= pg_catalog.now()
  and (
    select durable.scope.scope_id
    from durable.scope
    where (
      durable.scope.scope_key = :scope_key
      and durable.scope.disabled_at is null
    )
  ) is not null
  and ((durable.schedule.contract_name || '/') || durable.schedule.contract_version) = any (
    cast(
      :contracts
      as text[]
    )
  )
  and (
    case
      when durable.schedule.manifest_entry is not null then array[durable.schedule.name, durable.schedule.new_name]
    end is null
    or (case
      when durable.schedule.manifest_entry is not null then array[durable.schedule.name, durable.schedule.new_name]
    end && cast(
      :declared
      as text[]
    ))
  )
)
order by durable.schedule.due_at
fetch next 1 rows only
for update skip locked;

-- FiringSql.MAY_BE_REPEATED
select (cast(:since as timestamp with time zone) - durable.schedule.clock_offset) as losses_since
from durable.schedule
where (
  durable.schedule.scope_key = :scope_key
  and durable.schedule.name = :name
  and (exists (select 1 as one
  from durable.failover
  where (
    durable.failover.sends_intact = false
    and durable.failover.detected_at >= (cast(:since as timestamp with time zone) - durable.schedule.clock_offset)
  )))
);

-- FiringSql.POLL
select
  durable.schedule_queue.scope_key,
  pg_catalog.date_part(
    'epoch',
    (durable.schedule_queue.due_at - pg_catalog.clock_timestamp())
  ) as seconds_until_due
from durable.schedule_queue
where (
  durable.schedule_queue.due_at <= (pg_catalog.now() + make_interval(secs => 60))
  and durable.schedule_queue.scope_key <> all (
    cast(
      :skipped_scopes
      as bigint[]
    )
  )
  and ((durable.schedule_queue.contract_name || '/') || durable.schedule_queue.contract_version) = any (
    cast(
      :contracts
      as text[]
    )
  )
  and (
    durable.schedule_queue.declared_names is null
    or (durable.schedule_queue.declared_names && cast(
      :declared
      as text[]
    ))
  )
)
order by durable.schedule_queue.due_at
fetch next 100 rows only;

-- FiringSql.POLL_BY_INDEX[0]
select
  pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
  pg_catalog.set_config('enable_seqscan', 'off', true),
  pg_catalog.set_config('enable_bitmapscan', 'off', true),
  pg_catalog.set_config('enable_hashjoin', 'off', true),
  pg_catalog.set_config('enable_mergejoin', 'off', true),
  pg_catalog.set_config('enable_material', 'off', true),
  pg_catalog.set_config('enable_memoize', 'off', true),
  pg_catalog.set_config('max_parallel_workers_per_gather', '0', true),
  pg_catalog.set_config('jit', 'off', true);

-- FiringSql.POLL_BY_INDEX[1]: FiringSql.POLL

-- FiringSql.POSTPONE
update durable.schedule
set
  due_at = (pg_catalog.clock_timestamp() + make_interval(secs => least(
    greatest(
      pg_catalog.date_part(
        'epoch',
        ((pg_catalog.clock_timestamp() + durable.schedule.clock_offset) - least(durable.schedule.next_at, durable.schedule.run_requested_at))
      ),
      cast(1E0 as double precision)
    ),
    cast(6E1 as double precision)
  ))),
  error = :error
where (
  durable.schedule.scope_key = :scope_key
  and durable.schedule.name = :name
);

-- FiringSql.RECORD_RUN
update durable.schedule
set
  last_work_id = cast(:work_id as uuid),
  last_run_at = cast(:planned_at as timestamp with time zone),
  last_label = :label
where (
  durable.schedule.scope_key = :scope_key
  and durable.schedule.name = :name
);

-- FiringSql.RECORD_SKIPPED
update durable.schedule
set
  skipped_runs = (durable.schedule.skipped_runs + :skipped),
  last_skipped_at = cast(:planned_at as timestamp with time zone)
where (
  durable.schedule.scope_key = :scope_key
  and durable.schedule.name = :name
);

-- FiringSql.RECORD_WARNING
update durable.schedule
set
  warning = :warning
where (
  durable.schedule.scope_key = :scope_key
  and durable.schedule.name = :name
);

-- FiringSql.SAVEPOINT.release
RELEASE SAVEPOINT durable_firing;

-- FiringSql.SAVEPOINT.rollback
ROLLBACK TO SAVEPOINT durable_firing;

-- FiringSql.SAVEPOINT.set
SAVEPOINT durable_firing;

-- FiringSql.WORKERS_SINCE
select
  durable.worker.started_at,
  coalesce(durable.worker.stopped_at, durable.worker.heartbeat_at) as last_seen_at,
  durable.worker.contracts,
  durable.worker.manifest
from durable.worker
where coalesce(durable.worker.stopped_at, durable.worker.heartbeat_at) > cast(:since as timestamp with time zone);
