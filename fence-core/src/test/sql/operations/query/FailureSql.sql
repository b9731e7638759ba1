-- FailureSql.IN_RANGES
select failed.contract_name, failed.code, failed.finished_at, failed.has_attempt
from
  unnest(cast(
    :ranges_scope_key
    as bigint[]
  ), cast(
    :ranges_newest
    as uuid[]
  ), cast(
    :ranges_oldest
    as uuid[]
  ), cast(
    :ranges_max_rows
    as int[]
  )) with ordinality as ranges (
    scope_key,
    newest,
    oldest,
    max_rows,
    ordinality
  ),
  lateral (
    select
      durable.work.contract_name,
      durable.work.code,
      durable.work.finished_at,
      ((
        select 1 as one
        from durable.permit
        where (
          durable.permit.scope_key = durable.work.scope_key
          and durable.permit.work_id = durable.work.work_id
          and durable.permit.attempt > 0
        )
        fetch next 1 rows only
      ) is not null) as has_attempt
    from durable.work
    where (
      durable.work.scope_key = ranges.scope_key
      and durable.work.work_id between ranges.oldest and ranges.newest
      and durable.work.final_state = cast('failed' as durable.final_state)
      and durable.work.payload is not null
      and durable.work.finished_at >= cast(:since as timestamp with time zone)
      and durable.work.finished_at < cast(:until as timestamp with time zone)
      and (
        :contract = ''
        or durable.work.contract_name = :contract
      )
    )
    order by durable.work.work_id desc
    fetch next :page_size rows only
  ) as failed;
