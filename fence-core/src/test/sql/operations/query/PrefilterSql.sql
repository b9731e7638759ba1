-- PrefilterSql.OTHER_KEYS
select scanned.work_id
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
      durable.work.work_id as work_id,
      (pg_catalog.starts_with(durable.work.idempotency_key, :key_prefix)) as may_match
    from durable.work
    where (
      durable.work.scope_key = ranges.scope_key
      and durable.work.work_id between ranges.oldest and ranges.newest
    )
    order by durable.work.work_id desc
    fetch next ranges.max_rows rows only
  ) as scanned
where not (scanned.may_match);

-- PrefilterSql.OTHER_STATES[FAILED_OR_CANCELED]
select scanned.work_id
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
      durable.finished_work.work_id as work_id,
      (
        (
          :contract = ''
          or durable.finished_work.contract_key = any (
            array(
              select durable.contract.contract_key
              from durable.contract
              where durable.contract.name = :contract
            )
          )
        )
        and (
          cast(durable.finished_work.final_state as text) is null
          or (
            (
              :state = ''
              or cast(durable.finished_work.final_state as text) = :state
            )
            and (
              :status = ''
              or cast(durable.finished_work.final_state as text) = :status
            )
            and (
              not (:needs_attention)
              or durable.finished_work.needs_attention
            )
            and (
              not (:needs_no_attention)
              or not ((durable.finished_work.needs_attention) is true)
            )
          )
        )
      ) as may_match
    from durable.finished_work
    where (
      durable.finished_work.scope_key = ranges.scope_key
      and durable.finished_work.work_id between ranges.oldest and ranges.newest
      and durable.finished_work.unsuccessful
    )
    order by durable.finished_work.work_id desc
    fetch next ranges.max_rows rows only
  ) as scanned
where not (scanned.may_match);

-- PrefilterSql.OTHER_STATES[SUSPENDED]
-- In the first variant, replace 41 lines after line 23 with:
      durable.unfinished_work.work_id as work_id,
      (
        (
          :contract = ''
          or durable.unfinished_work.contract_key = any (
            array(
              select durable.contract.contract_key
              from durable.contract
              where durable.contract.name = :contract
            )
          )
        )
        and (
          :state = ''
          or durable.unfinished_work.state = :state
        )
        and (
          :status = ''
          or durable.unfinished_work.status = :status
        )
        and (
          not (:needs_attention)
          or durable.unfinished_work.needs_attention
        )
        and (
          not (:needs_no_attention)
          or not ((durable.unfinished_work.needs_attention) is true)
        )
      ) as may_match
    from durable.unfinished_work
    where (
      durable.unfinished_work.scope_key = ranges.scope_key
      and durable.unfinished_work.work_id between ranges.oldest and ranges.newest
      and durable.unfinished_work.is_suspended
    )
    order by durable.unfinished_work.work_id desc

-- PrefilterSql.OTHER_STATES[UNCONFIRMED]
-- In the first variant, replace 43 lines after line 22 with:
    (
      select
        durable.unfinished_work.work_id as work_id,
        (
          (
            :contract = ''
            or durable.unfinished_work.contract_key = any (
              array(
                select durable.contract.contract_key
                from durable.contract
                where durable.contract.name = :contract
              )
            )
          )
          and (
            :state = ''
            or durable.unfinished_work.state = :state
          )
          and (
            :status = ''
            or durable.unfinished_work.status = :status
          )
          and (
            not (:needs_attention)
            or durable.unfinished_work.needs_attention
          )
          and (
            not (:needs_no_attention)
            or not ((durable.unfinished_work.needs_attention) is true)
          )
        ) as may_match
      from durable.unfinished_work
      where (
        durable.unfinished_work.scope_key = ranges.scope_key
        and durable.unfinished_work.work_id between ranges.oldest and ranges.newest
      )
      order by durable.unfinished_work.work_id desc
      fetch next ranges.max_rows rows only
    )
    union all (
      select
        durable.finished_work.work_id as work_id,
        (
          (
            :contract = ''
            or durable.finished_work.contract_key = any (
              array(
                select durable.contract.contract_key
                from durable.contract
                where durable.contract.name = :contract
              )
            )
          )
          and (
            cast(durable.finished_work.final_state as text) is null
            or (
              (
                :state = ''
                or cast(durable.finished_work.final_state as text) = :state
              )
              and (
                :status = ''
                or cast(durable.finished_work.final_state as text) = :status
              )
              and (
                not (:needs_attention)
                or durable.finished_work.needs_attention
              )
              and (
                not (:needs_no_attention)
                or not ((durable.finished_work.needs_attention) is true)
              )
            )
          )
        ) as may_match
      from durable.finished_work
      where (
        durable.finished_work.scope_key = ranges.scope_key
        and durable.finished_work.work_id between ranges.oldest and ranges.newest
        and durable.finished_work.unsuccessful
      )
      order by durable.finished_work.work_id desc
      fetch next ranges.max_rows rows only
    )

-- PrefilterSql.OTHER_STATES[UNFINISHED]
-- In the first variant, replace 41 lines after line 23 with:
      durable.unfinished_work.work_id as work_id,
      (
        (
          :contract = ''
          or durable.unfinished_work.contract_key = any (
            array(
              select durable.contract.contract_key
              from durable.contract
              where durable.contract.name = :contract
            )
          )
        )
        and (
          :state = ''
          or durable.unfinished_work.state = :state
        )
        and (
          :status = ''
          or durable.unfinished_work.status = :status
        )
        and (
          not (:needs_attention)
          or durable.unfinished_work.needs_attention
        )
        and (
          not (:needs_no_attention)
          or not ((durable.unfinished_work.needs_attention) is true)
        )
      ) as may_match
    from durable.unfinished_work
    where (
      durable.unfinished_work.scope_key = ranges.scope_key
      and durable.unfinished_work.work_id between ranges.oldest and ranges.newest
    )
    order by durable.unfinished_work.work_id desc

-- PrefilterSql.SCAN
select
  ranges.scope_key,
  scanned.work_id,
  scanned.is_in_period,
  scanned.has_code,
  scanned.is_last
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
    (
      select
        durable.work.work_id as work_id,
        (((
          :has_period
          and coalesce(durable.work.finished_at, durable.work.enqueued_at) >= cast(:since as timestamp with time zone)
          and coalesce(durable.work.finished_at, durable.work.enqueued_at) < cast(:until as timestamp with time zone)
        )) is true) as is_in_period,
        ((durable.work.code = :code) is true) as has_code,
        (row_number() over (order by durable.work.work_id desc) = ranges.max_rows) as is_last
      from durable.work
      where (
        durable.work.scope_key = ranges.scope_key
        and durable.work.work_id between ranges.oldest and ranges.newest
      )
      order by durable.work.work_id desc
      fetch next ranges.max_rows rows only
    )
    union all (
      select
        durable.permit.work_id as work_id,
        (((
          :has_period
          and coalesce(durable.permit.resolved_at, durable.permit.ended_at, durable.permit.granted_at) >= cast(:since as timestamp with time zone)
          and coalesce(durable.permit.resolved_at, durable.permit.ended_at, durable.permit.granted_at) < cast(:until as timestamp with time zone)
        )) is true) as is_in_period,
        ((durable.permit.code = :code) is true) as has_code,
        (row_number() over (order by durable.permit.work_id desc) = ranges.max_rows) as is_last
      from durable.permit
      where (
        durable.permit.scope_key = ranges.scope_key
        and durable.permit.work_id between ranges.oldest and ranges.newest
      )
      order by durable.permit.work_id desc
      fetch next ranges.max_rows rows only
    )
    union all (
      select
        durable.dispatch.work_id as work_id,
        (((
          :has_period
          and case
            when durable.dispatch.state = cast('suspended' as durable.dispatch_state) then durable.dispatch.due_at
          end >= cast(:since as timestamp with time zone)
          and case
            when durable.dispatch.state = cast('suspended' as durable.dispatch_state) then durable.dispatch.due_at
          end < cast(:until as timestamp with time zone)
        )) is true) as is_in_period,
        ((cast(durable.dispatch.reason as text) = :code) is true) as has_code,
        (row_number() over (order by durable.dispatch.work_id desc) = ranges.max_rows) as is_last
      from durable.dispatch
      where (
        durable.dispatch.scope_key = ranges.scope_key
        and durable.dispatch.work_id between ranges.oldest and ranges.newest
      )
      order by durable.dispatch.work_id desc
      fetch next ranges.max_rows rows only
    )
  ) as scanned
where (
  scanned.is_in_period
  or scanned.has_code
  or scanned.is_last
);
