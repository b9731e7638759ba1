-- EarlierJobsSql.FIND[0]
select
  pg_catalog.set_config(
    'durable.callers_enable_sort',
    pg_catalog.current_setting('enable_sort'),
    true
  ),
  pg_catalog.set_config('enable_sort', 'off', true);

-- EarlierJobsSql.FIND[1]: EarlierJobsSql.JOBS
-- EarlierJobsSql.FIND[2]
select pg_catalog.set_config(
  'enable_sort',
  coalesce(
    pg_catalog.current_setting('durable.callers_enable_sort', true),
    ''
  ),
  true
);

-- EarlierJobsSql.FIND[3]: EarlierJobsSql.LAST_LOSS

-- EarlierJobsSql.JOBS
select run.job_key, job.work_id, job.contract_name
from
  unnest(cast(
    :run_job_key
    as text[]
  ), cast(
    :run_contract
    as text[]
  )) with ordinality as run (job_key, contract, ordinality),
  lateral (
    select durable.work.work_id, durable.work.contract_name
    from durable.work
    where (
      durable.work.scope_key = :scope_key
      and (durable.work.idempotency_key = any (array [run.job_key::text]))
      and (((
        'fence.planned-time' = any (
          durable.work.headers
        )
        or durable.work.payload is null
        or durable.work.contract_name = run.contract
      )) is true)
    )
    order by durable.work.idempotency_key
    fetch next 1 rows only
  ) as job;

-- EarlierJobsSql.LAST_LOSS
select max(durable.failover.detected_at) as lost_until
from durable.failover
where durable.failover.sends_intact = false;
