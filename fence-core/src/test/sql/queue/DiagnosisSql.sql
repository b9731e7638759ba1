-- DiagnosisSql.QUERY
select
  request.work_id,
  (
    select (durable.scope.disabled_at is not null)
    from durable.scope
    where durable.scope.scope_key = request.scope_key
  ) as is_disabled,
  (
    select (durable.scope.scope_id <> request.scope_id)
    from durable.scope
    where durable.scope.scope_key = request.scope_key
  ) as scope_collides,
  existing.work_id as existing_id,
  (existing.fingerprint in (
    request.fingerprint, cast(E'' as bytea)
  )) as is_duplicate,
  coalesce(
    (
      select case
        when durable.dispatch.epoch_no <> (
          select durable.store.epoch_no
          from durable.store
          where (
            durable.store.store_id = cast(:store_id as uuid)
            and durable.store.active_epoch = cast(:epoch as uuid)
            and durable.store.schema_version >= 1
            and durable.store.min_writer_version <= 1
            and durable.store.min_reader_version <= durable.store.min_writer_version
            and durable.store.min_writer_version <= durable.store.schema_version
          )
        ) then 'suspended'
        when (
          durable.dispatch.reason = cast('awaiting_outcome' as durable.suspend_reason)
          and durable.dispatch.due_at > pg_catalog.clock_timestamp()
        ) then 'pending'
        else cast(durable.dispatch.state as text)
      end
      from durable.dispatch
      where (
        durable.dispatch.scope_key = request.scope_key
        and durable.dispatch.work_id = existing.work_id
      )
    ),
    cast(existing.final_state as text),
    'succeeded'
  ) as existing_state,
  (request.deadline_at <= pg_catalog.clock_timestamp()) as deadline_passed
from unnest(
  cast(
    :request_work_id
    as uuid[]
  ),
  cast(
    :request_scope_key
    as bigint[]
  ),
  cast(
    :request_scope_id
    as text[]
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
    :request_fingerprint
    as bytea[]
  ),
  cast(
    :request_deadline_at
    as timestamp with time zone[]
  )
) with ordinality as request (
  work_id,
  scope_key,
  scope_id,
  name,
  idempotency_key,
  fingerprint,
  deadline_at,
  ordinality
)
  left outer join lateral (
    select durable.work.work_id, durable.work.fingerprint, durable.work.final_state
    from durable.work
    where (
      durable.work.scope_key = request.scope_key
      and durable.work.idempotency_key between request.idempotency_key and request.idempotency_key
      and durable.work.contract_name = request.name
    )
    order by durable.work.idempotency_key
    fetch next 1 rows only
    for key share skip locked
  ) as existing
    on true;
