-- DueSql.BEFORE_LOCK
select
  case
    when pg_catalog.current_setting('idle_in_transaction_session_timeout') = '0' then pg_catalog.set_config('idle_in_transaction_session_timeout', '60000', true)
  end,
  pg_catalog.set_config('enable_sort', 'off', true);

-- DueSql.LOCKS[NEWEST]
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
  durable.schedule.urgent,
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
  and (durable.schedule.contract_name || '/' || durable.schedule.contract_version) = any (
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
order by durable.schedule.due_at desc
fetch next :limit rows only
for update skip locked;

-- DueSql.LOCKS[OLDEST]
-- In the first variant, replace 1 lines after line 73 with:
order by durable.schedule.due_at asc

-- DueSql.LOCKS[URGENT]
-- In the first variant, replace 27 lines after line 47 with:
  and durable.schedule.urgent
  and durable.schedule.due_at >= (
    select (pg_catalog.now() + make_interval(secs => -(cast(:recent_seconds as double precision))))
  )
  and (
    select durable.scope.scope_id
    from durable.scope
    where (
      durable.scope.scope_key = :scope_key
      and durable.scope.disabled_at is null
    )
  ) is not null
  and (durable.schedule.contract_name || '/' || durable.schedule.contract_version) = any (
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
order by durable.schedule.due_at asc

-- DueSql.POLLS[NEWEST]
select
  durable.schedule_queue.scope_key,
  pg_catalog.date_part(
    'epoch',
    (durable.schedule_queue.due_at - pg_catalog.clock_timestamp())
  ) as seconds_until_due
from durable.schedule_queue
where (
  durable.schedule_queue.due_at <= pg_catalog.now()
  and durable.schedule_queue.scope_key <> all (
    cast(
      :skipped_scopes
      as bigint[]
    )
  )
  and (durable.schedule_queue.contract_name || '/' || durable.schedule_queue.contract_version) = any (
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
order by durable.schedule_queue.due_at desc
fetch next 5 rows only;

-- DueSql.POLLS[OLDEST]
-- In the first variant, replace 23 lines after line 8 with:
  durable.schedule_queue.due_at <= (pg_catalog.now() + make_interval(secs => 60))
  and durable.schedule_queue.scope_key <> all (
    cast(
      :skipped_scopes
      as bigint[]
    )
  )
  and (durable.schedule_queue.contract_name || '/' || durable.schedule_queue.contract_version) = any (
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
order by durable.schedule_queue.due_at asc
fetch next 100 rows only;

-- DueSql.POLLS[URGENT]
-- In the first variant, replace 22 lines after line 9 with:
  and durable.schedule_queue.urgent
  and durable.schedule_queue.due_at >= (
    select (pg_catalog.now() + make_interval(secs => -(cast(:recent_seconds as double precision))))
  )
  and durable.schedule_queue.scope_key <> all (
    cast(
      :skipped_scopes
      as bigint[]
    )
  )
  and (durable.schedule_queue.contract_name || '/' || durable.schedule_queue.contract_version) = any (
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
order by durable.schedule_queue.due_at asc
fetch next 100 rows only;

-- DueSql.USE_INDEXES
select
  pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
  pg_catalog.set_config('enable_seqscan', 'off', true),
  pg_catalog.set_config('enable_bitmapscan', 'off', true),
  pg_catalog.set_config('enable_hashjoin', 'off', true),
  pg_catalog.set_config('enable_mergejoin', 'off', true),
  pg_catalog.set_config('enable_material', 'off', true),
  pg_catalog.set_config('enable_memoize', 'off', true),
  pg_catalog.set_config('max_parallel_workers_per_gather', '0', true),
  pg_catalog.set_config('jit', 'off', true),
  pg_catalog.set_config('enable_sort', 'off', true);
