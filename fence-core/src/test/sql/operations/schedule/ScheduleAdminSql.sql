-- ScheduleAdminSql.COUNTS
select
  durable.all_schedules.contract_name,
  case
    when durable.all_schedules.paused = true then 'PAUSED'
    when durable.all_schedules.error is not null then 'FAILING'
    when durable.all_schedules.overdue = true then 'OVERDUE'
    else 'ACTIVE'
  end as status,
  cast(
    count(*)
    as bigint
  ) as row_count,
  cast(
    sum(durable.all_schedules.skipped_runs)
    as bigint
  ) as skipped
from durable.all_schedules
group by durable.all_schedules.contract_name, status;

-- ScheduleAdminSql.DELETE[0]
delete from durable.schedule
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
returning durable.schedule.scope_key;

-- ScheduleAdminSql.LIVE_MANIFESTS
select distinct durable.live_worker.manifest
from durable.live_worker;

-- ScheduleAdminSql.LOCK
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
  (pg_catalog.clock_timestamp() + durable.schedule.clock_offset) as now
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
  and :scope_id = (
    select durable.scope.scope_id
    from durable.scope
    where durable.scope.scope_key = :scope_key
  )
)
for update;

-- ScheduleAdminSql.PAUSE[0]
update durable.schedule
set
  paused = true,
  paused_at = case
    when durable.schedule.next_at < durable.schedule.resumed_at then durable.schedule.paused_at
    else (pg_catalog.clock_timestamp() + durable.schedule.clock_offset)
  end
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
  and durable.schedule.paused <> true
)
returning durable.schedule.scope_key;

-- ScheduleAdminSql.REQUEST_RUN[0]
update durable.schedule
set
  run_requested_at = (pg_catalog.clock_timestamp() + durable.schedule.clock_offset),
  due_at = pg_catalog.clock_timestamp()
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
  and durable.schedule.run_requested_at is null
  and :may_run
)
returning durable.schedule.scope_key;

-- ScheduleAdminSql.RESUME[0]
update durable.schedule
set
  paused = false,
  resumed_at = (pg_catalog.clock_timestamp() + durable.schedule.clock_offset)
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
  and durable.schedule.paused <> false
)
returning durable.schedule.scope_key;
