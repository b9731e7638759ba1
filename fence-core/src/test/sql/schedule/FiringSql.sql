-- FiringSql.CHECK_LAST_JOB
select exists (
  select 1 as one
  from durable.dispatch
  where (
    durable.dispatch.scope_key = durable.schedule.scope_key
    and durable.dispatch.work_id = durable.schedule.last_work_id
  )
) as has_unfinished_job
from durable.schedule
where (
  durable.schedule.scope_key = :scope_key
  and durable.schedule.name = :name
);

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
  durable.schedule.urgent,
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
