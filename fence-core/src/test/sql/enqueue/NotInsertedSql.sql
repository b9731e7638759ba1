-- NotInsertedSql.QUERY
select
  request.work_id,
  (
    select (durable.scope.disabled_at is not null)
    from durable.scope
    where durable.scope.scope_key = :scope_key
  ) as is_disabled,
  (
    select (durable.scope.scope_id <> :scope_id)
    from durable.scope
    where durable.scope.scope_key = :scope_key
  ) as scope_collides,
  existing.work_id as existing_id,
  existing.fingerprint as existing_fingerprint,
  coalesce(
    (
      select durable.unfinished_work.state
      from durable.unfinished_work
      where (
        durable.unfinished_work.scope_key = :scope_key
        and durable.unfinished_work.work_id = existing.work_id
      )
    ),
    cast(existing.final_state as text),
    (
      select 'succeeded'
      from durable.permit
      where (
        durable.permit.scope_key = :scope_key
        and durable.permit.work_id = existing.work_id
        and durable.permit.state = cast('applied' as durable.permit_state)
      )
      fetch next 1 rows only
    )
  ) as existing_state,
  (existing.effect = cast('no' as durable.effect)) as ended_without_effect,
  (request.deadline_at <= (pg_catalog.clock_timestamp() + (coalesce(request.delay, 0) * interval '1 microsecond'))) as deadline_passed
from unnest(
  cast(
    :request_work_id
    as uuid[]
  ),
  cast(
    :request_name
    as text[]
  ),
  cast(
    :request_idempotency_key
    as text[]
  ),
  cast(
    :request_delay
    as bigint[]
  ),
  cast(
    :request_deadline_at
    as timestamp with time zone[]
  )
) with ordinality as request (
  work_id,
  name,
  idempotency_key,
  delay,
  deadline_at,
  ordinality
)
  left outer join lateral (
    select durable.work.work_id, durable.work.fingerprint, durable.work.final_state, durable.work.effect
    from durable.work
    where (
      durable.work.scope_key = :scope_key
      and (durable.work.idempotency_key = any (array [request.idempotency_key::text]))
      and durable.work.contract_name = request.name
    )
    order by durable.work.idempotency_key
    fetch next 1 rows only
    for key share skip locked
  ) as existing
    on true;
