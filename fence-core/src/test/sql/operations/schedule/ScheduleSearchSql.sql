-- ScheduleSearchSql.BY_NEXT_RUN
select
  found.scope_id,
  found.name,
  found.contract_name,
  found.expression,
  found.zone,
  found.declared,
  found.paused,
  found.next_at,
  found.due_at,
  found.overdue,
  found.last_run_at,
  found.last_work_id,
  found.skipped_runs,
  found.last_skipped_at,
  found.error,
  found.warning,
  found.read_at,
  found.run_requested_at,
  found.scope_key,
  found.status
from (
  select
    durable.all_schedules.scope_id,
    durable.all_schedules.name,
    durable.all_schedules.contract_name,
    durable.all_schedules.expression,
    durable.all_schedules.zone,
    durable.all_schedules.declared,
    durable.all_schedules.paused,
    durable.all_schedules.next_at,
    durable.all_schedules.due_at,
    durable.all_schedules.overdue,
    durable.all_schedules.last_run_at,
    durable.all_schedules.last_work_id,
    durable.all_schedules.skipped_runs,
    durable.all_schedules.last_skipped_at,
    durable.all_schedules.error,
    durable.all_schedules.warning,
    durable.all_schedules.read_at,
    durable.all_schedules.run_requested_at,
    durable.all_schedules.scope_key,
    case
      when durable.all_schedules.paused = true then 'PAUSED'
      when durable.all_schedules.error is not null then 'FAILING'
      when durable.all_schedules.overdue = true then 'OVERDUE'
      else 'ACTIVE'
    end as status
  from durable.all_schedules
  where (
    :name in (
      durable.all_schedules.scope_id, durable.all_schedules.contract_name
    )
    or (pg_catalog.strpos(durable.all_schedules.name, :name) > 0)
    or durable.all_schedules.last_work_id in (
      select durable.all_labels.work_id
      from durable.all_labels
      where durable.all_labels.value in (
        :label, :plain_label
      )
    )
  )
) as found
where :wanted_status in (
  '', found.status
)
order by
  (found.name <> :name),
  found.next_at,
  found.scope_id,
  found.name
fetch next :limit rows only;

-- ScheduleSearchSql.FIND
select
  durable.all_schedules.scope_id,
  durable.all_schedules.name,
  durable.all_schedules.contract_name,
  durable.all_schedules.expression,
  durable.all_schedules.zone,
  durable.all_schedules.declared,
  durable.all_schedules.paused,
  durable.all_schedules.next_at,
  durable.all_schedules.due_at,
  durable.all_schedules.overdue,
  durable.all_schedules.last_run_at,
  durable.all_schedules.last_work_id,
  durable.all_schedules.skipped_runs,
  durable.all_schedules.last_skipped_at,
  durable.all_schedules.error,
  durable.all_schedules.warning,
  durable.all_schedules.read_at,
  durable.all_schedules.run_requested_at,
  durable.all_schedules.scope_key,
  case
    when durable.all_schedules.paused = true then 'PAUSED'
    when durable.all_schedules.error is not null then 'FAILING'
    when durable.all_schedules.overdue = true then 'OVERDUE'
    else 'ACTIVE'
  end as status
from durable.all_schedules
where (
  durable.all_schedules.scope_key = :scope_key
  and durable.all_schedules.scope_id = :scope_id
  and durable.all_schedules.name = :name
  and durable.all_schedules.name >= ''
);

-- ScheduleSearchSql.PAGE
select
  found.scope_id,
  found.name,
  found.contract_name,
  found.expression,
  found.zone,
  found.declared,
  found.paused,
  found.next_at,
  found.due_at,
  found.overdue,
  found.last_run_at,
  found.last_work_id,
  found.skipped_runs,
  found.last_skipped_at,
  found.error,
  found.warning,
  found.read_at,
  found.run_requested_at,
  found.scope_key,
  found.status
from (
  select
    durable.all_schedules.scope_id,
    durable.all_schedules.name,
    durable.all_schedules.contract_name,
    durable.all_schedules.expression,
    durable.all_schedules.zone,
    durable.all_schedules.declared,
    durable.all_schedules.paused,
    durable.all_schedules.next_at,
    durable.all_schedules.due_at,
    durable.all_schedules.overdue,
    durable.all_schedules.last_run_at,
    durable.all_schedules.last_work_id,
    durable.all_schedules.skipped_runs,
    durable.all_schedules.last_skipped_at,
    durable.all_schedules.error,
    durable.all_schedules.warning,
    durable.all_schedules.read_at,
    durable.all_schedules.run_requested_at,
    durable.all_schedules.scope_key,
    case
      when durable.all_schedules.paused = true then 'PAUSED'
      when durable.all_schedules.error is not null then 'FAILING'
      when durable.all_schedules.overdue = true then 'OVERDUE'
      else 'ACTIVE'
    end as status
  from durable.all_schedules
  where (
    :name in (
      durable.all_schedules.scope_id, durable.all_schedules.contract_name
    )
    or (pg_catalog.strpos(durable.all_schedules.name, :name) > 0)
    or durable.all_schedules.last_work_id in (
      select durable.all_labels.work_id
      from durable.all_labels
      where durable.all_labels.value in (
        :label, :plain_label
      )
    )
  )
) as found
where (
  :wanted_status in (
    '', found.status
  )
  and (
    :after_name = ''
    or (
      (found.name <> :name),
      found.name,
      found.scope_id
    ) > (
      (:after_name <> :name),
      :after_name,
      :after_scope
    )
  )
)
order by
  (found.name <> :name),
  found.name,
  found.scope_id
fetch next :limit rows only;
