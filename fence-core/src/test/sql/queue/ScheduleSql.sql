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

-- ScheduleSql.INSERT[0]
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
  next_label,
  payload,
  declared,
  starts_at,
  changed_at,
  next_at,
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
  :next_label,
  :payload,
  :declared,
  pg_catalog.to_timestamp(cast(:starts_at as double precision)),
  pg_catalog.clock_timestamp(),
  pg_catalog.to_timestamp(cast(:next_at as double precision)),
  pg_catalog.to_timestamp(cast(:next_at as double precision))
)
on conflict
do nothing;

-- ScheduleSql.PREPARE[0]
insert into durable.scope (scope_key, scope_id)
values (
  :scope_key,
  :scope_id
)
on conflict
do nothing;

-- ScheduleSql.PREPARE[1]: ScheduleSql.READ_SCOPE

-- ScheduleSql.READ_SCOPE
select
  durable.scope.scope_id,
  durable.scope.disabled_at,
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
  ) as saved_at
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
  next_label,
  payload,
  declared,
  starts_at,
  changed_at,
  next_at,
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
  :next_label,
  :payload,
  :declared,
  pg_catalog.to_timestamp(cast(:starts_at as double precision)),
  pg_catalog.clock_timestamp(),
  pg_catalog.to_timestamp(cast(:next_at as double precision)),
  pg_catalog.to_timestamp(cast(:next_at as double precision))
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
  changed_at = case
    when (durable.schedule.expression, durable.schedule.zone, durable.schedule.starts_at) = (
      :expression,
      :zone,
      pg_catalog.to_timestamp(cast(:starts_at as double precision))
    ) then durable.schedule.changed_at
    else (pg_catalog.statement_timestamp() + durable.schedule.clock_offset)
  end,
  next_at = case
    when (
      (durable.schedule.expression, durable.schedule.zone, durable.schedule.starts_at) = (
        :expression,
        :zone,
        pg_catalog.to_timestamp(cast(:starts_at as double precision))
      )
      or durable.schedule.next_at <= (pg_catalog.statement_timestamp() + durable.schedule.clock_offset)
    ) then durable.schedule.next_at
    else pg_catalog.to_timestamp(cast(:next_at as double precision))
  end,
  next_label = case
    when (
      (durable.schedule.expression, durable.schedule.zone, durable.schedule.starts_at) = (
        :expression,
        :zone,
        pg_catalog.to_timestamp(cast(:starts_at as double precision))
      )
      or durable.schedule.next_at <= (pg_catalog.statement_timestamp() + durable.schedule.clock_offset)
    ) then durable.schedule.next_label
    else :next_label
  end,
  due_at = (case
    when (
      (durable.schedule.expression, durable.schedule.zone, durable.schedule.starts_at) = (
        :expression,
        :zone,
        pg_catalog.to_timestamp(cast(:starts_at as double precision))
      )
      or durable.schedule.next_at <= (pg_catalog.statement_timestamp() + durable.schedule.clock_offset)
    ) then durable.schedule.next_at
    else pg_catalog.to_timestamp(cast(:next_at as double precision))
  end - durable.schedule.clock_offset);
