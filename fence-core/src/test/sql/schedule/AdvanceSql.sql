-- AdvanceSql.ADVANCE[0]
update durable.schedule
set
  next_at = fired.next_at,
  next_label = fired.next_label,
  urgent = fired.urgent,
  run_requested_at = case
    when fired.ends_request = false then durable.schedule.run_requested_at
  end,
  due_at = greatest(
    pg_catalog.clock_timestamp(),
    (least(
      fired.next_at,
      case
        when fired.ends_request = false then durable.schedule.run_requested_at
      end
    ) - durable.schedule.clock_offset)
  ),
  error = null,
  skipped_runs = (durable.schedule.skipped_runs + fired.skipped_runs),
  last_skipped_at = coalesce(fired.last_skipped_at, durable.schedule.last_skipped_at),
  last_work_id = coalesce(fired.last_work_id, durable.schedule.last_work_id),
  last_run_at = coalesce(fired.last_run_at, durable.schedule.last_run_at),
  last_label = coalesce(fired.last_label, durable.schedule.last_label),
  warning = coalesce(fired.warning, durable.schedule.warning)
from
  unnest(
    cast(
      :fired_name
      as text[]
    ),
    cast(
      :fired_next_at
      as timestamp with time zone[]
    ),
    cast(
      :fired_next_label
      as text[]
    ),
    cast(
      :fired_urgent
      as boolean[]
    ),
    cast(
      :fired_ends_request
      as boolean[]
    ),
    cast(
      :fired_skipped_runs
      as bigint[]
    ),
    cast(
      :fired_last_skipped_at
      as timestamp with time zone[]
    ),
    cast(
      :fired_last_work_id
      as uuid[]
    ),
    cast(
      :fired_last_run_at
      as timestamp with time zone[]
    ),
    cast(
      :fired_last_label
      as text[]
    ),
    cast(
      :fired_warning
      as text[]
    )
  ) with ordinality as fired (
    name,
    next_at,
    next_label,
    urgent,
    ends_request,
    skipped_runs,
    last_skipped_at,
    last_work_id,
    last_run_at,
    last_label,
    warning,
    ordinality
  ),
  lateral (
    select candidate.ctid as row_id
    from durable.schedule as candidate
    where (
      candidate.scope_key = :scope_key
      and candidate.name = fired.name
    )
    fetch next 1 rows only
  ) as found
where (durable.schedule.ctid = found.row_id);
