-- ScheduleSql.DELETE
delete from durable.schedule
where (
  durable.schedule.scope_key = :scope_key
  and durable.schedule.name = :name
  and :scope_id = (
    select durable.scope.scope_id
    from durable.scope
    where durable.scope.scope_key = :scope_key
  )
)
returning durable.schedule.scope_key;

-- ScheduleSql.ENSURE_SCOPE[0]
insert into durable.scope (scope_key, scope_id)
values (
  :scope_key,
  :scope_id
)
on conflict
do nothing;

-- ScheduleSql.ENSURE_SCOPE[1]: ScheduleSql.READ_SCOPE

-- ScheduleSql.LOCK
select durable.schedule.saved_at
from durable.schedule
where (
  durable.schedule.scope_key = :scope_key
  and durable.schedule.name = :name
)
for update;

-- ScheduleSql.READ_SCOPE
select
  durable.scope.scope_id,
  durable.scope.disabled_at,
  pg_catalog.clock_timestamp() as database_time,
  coalesce(
    (
      select (pg_catalog.clock_timestamp() + durable.schedule.clock_offset)
      from durable.schedule
      where (
        durable.schedule.scope_key = :scope_key
        and durable.schedule.name = :name
      )
    ),
    pg_catalog.clock_timestamp()
  ) as schedule_time
from durable.scope
where durable.scope.scope_key = :scope_key;

-- ScheduleSql.UPSERT[0]
insert into durable.schedule (
  scope_key,
  name,
  contract_name,
  contract_version,
  payload_format,
  expression,
  zone,
  catch_up,
  overlap,
  payload,
  declared,
  starts_at,
  saved_at,
  changed_at,
  next_at,
  next_label,
  due_at
)
values (
  :scope_key,
  :name,
  :contract_name,
  :contract_version,
  :payload_format,
  :expression,
  :zone,
  :catch_up,
  :overlap,
  :payload,
  :declared,
  cast(:starts_at as timestamp with time zone),
  cast(:saved_at as timestamp with time zone),
  pg_catalog.clock_timestamp(),
  cast(:next_at as timestamp with time zone),
  :next_label,
  cast(:next_at as timestamp with time zone)
)
on conflict (scope_key, name)
do update
set
  contract_name = excluded.contract_name,
  contract_version = excluded.contract_version,
  payload_format = excluded.payload_format,
  expression = excluded.expression,
  zone = excluded.zone,
  catch_up = excluded.catch_up,
  overlap = excluded.overlap,
  payload = excluded.payload,
  declared = excluded.declared,
  starts_at = excluded.starts_at,
  saved_at = excluded.saved_at,
  changed_at = case
    when (durable.schedule.expression, durable.schedule.zone, durable.schedule.starts_at) = (
      excluded.expression,
      excluded.zone,
      excluded.starts_at
    ) then durable.schedule.changed_at
    else (pg_catalog.statement_timestamp() + durable.schedule.clock_offset)
  end,
  next_at = case
    when (
      (durable.schedule.expression, durable.schedule.zone, durable.schedule.starts_at) = (
        excluded.expression,
        excluded.zone,
        excluded.starts_at
      )
      or durable.schedule.next_at <= (pg_catalog.statement_timestamp() + durable.schedule.clock_offset)
    ) then durable.schedule.next_at
    else cast(:next_at as timestamp with time zone)
  end,
  next_label = case
    when (
      (durable.schedule.expression, durable.schedule.zone, durable.schedule.starts_at) = (
        excluded.expression,
        excluded.zone,
        excluded.starts_at
      )
      or durable.schedule.next_at <= (pg_catalog.statement_timestamp() + durable.schedule.clock_offset)
    ) then durable.schedule.next_label
    else :next_label
  end,
  due_at = (case
    when (
      (durable.schedule.expression, durable.schedule.zone, durable.schedule.starts_at) = (
        excluded.expression,
        excluded.zone,
        excluded.starts_at
      )
      or durable.schedule.next_at <= (pg_catalog.statement_timestamp() + durable.schedule.clock_offset)
    ) then durable.schedule.next_at
    else cast(:next_at as timestamp with time zone)
  end - durable.schedule.clock_offset)
where (
  :is_new
  or durable.schedule.saved_at < cast(:saved_at as timestamp with time zone)
);
