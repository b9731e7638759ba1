-- CopyComparisonSql.DATABASE
select extract(epoch from pg_postmaster_start_time()) || ' ' || current_database();

-- CopyComparisonSql.MISSING
select job.ordinality
from unnest(cast(
  :job_work_id
  as uuid[]
), cast(
  :job_changed_at
  as timestamp with time zone[]
)) with ordinality as job (work_id, changed_at, ordinality)
where (
  (
    select 1 as one
    from durable.work_history
    where (
      durable.work_history.scope_key = :scope_key
      and durable.work_history.work_id = job.work_id
      and ((durable.work_history.recorded_at = job.changed_at) is true)
    )
    fetch next 1 rows only
  ) is null
  and (
    select 1 as one
    from durable.work
    where (
      durable.work.scope_key = :scope_key
      and durable.work.work_id = job.work_id
      and durable.work.payload is null
    )
  ) is null
);

-- CopyComparisonSql.PAGE
select
  durable.work.work_id,
  durable.work.contract_name,
  durable.work.idempotency_key,
  (
    select max(durable.work_history.recorded_at)
    from durable.work_history
    where (
      durable.work_history.scope_key = :scope_key
      and durable.work_history.work_id = durable.work.work_id
      and durable.work_history.step <= 3
    )
  ) as changed_at
from durable.work
where (
  durable.work.scope_key = :scope_key
  and durable.work.work_id > cast(:work_id as uuid)
  and ((durable.work.payload is not null) is true)
)
order by durable.work.work_id
fetch next :limit rows only;
