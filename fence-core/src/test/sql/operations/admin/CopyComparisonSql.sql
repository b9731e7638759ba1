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
where (((
  (
    select (durable.work.payload is null)
    from durable.work
    where (
      durable.work.scope_key = :scope_key
      and durable.work.work_id = job.work_id
    )
  )
  or (
    not (case
      when job.changed_at is null then ((
        select 1 as one
        from durable.dispatch
        where (
          durable.dispatch.scope_key = :scope_key
          and durable.dispatch.work_id = job.work_id
        )
      ) is not null)
      else ((
        select 1 as one
        from durable.work_history
        where (
          durable.work_history.scope_key = :scope_key
          and durable.work_history.work_id = job.work_id
          and ((durable.work_history.recorded_at = job.changed_at) is true)
        )
        fetch next 1 rows only
      ) is null)
    end)
    and (
      select (durable.work.payload is null)
      from durable.work
      where (
        durable.work.scope_key = :scope_key
        and durable.work.work_id = job.work_id
      )
    ) is not null
  )
)) is not true);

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
)
order by durable.work.work_id
fetch next :limit rows only;
