-- WakeSql.LISTEN
LISTEN durable_work;

-- WakeSql.NOTIFY_IF_IDLE
select pg_catalog.pg_notify('durable_work', '')
where (exists (select 1 as one
from durable.worker
where durable.worker.idle_until > pg_catalog.statement_timestamp()));

-- WakeSql.UNLISTEN
UNLISTEN durable_work;
