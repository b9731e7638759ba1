-- WakeSql.LISTEN
LISTEN durable_work;

-- WakeSql.NOTIFY_IF_IDLE
select
  case
    when coalesce(
      pg_catalog.current_setting('durable.is_worker', true),
      ''
    ) = 'on' then cast(
      pg_catalog.pg_notify('durable_work', '')
      as varchar
    )
    when pg_catalog.pg_try_advisory_xact_lock(1363580797972728091) then cast(
      pg_catalog.pg_notify('durable_work', '')
      as varchar
    )
  end
where exists (
  select 1 as one
  from durable.worker
  where durable.worker.idle_until > pg_catalog.statement_timestamp()
);

-- WakeSql.UNLISTEN
UNLISTEN durable_work;
