-- RouteSql.STORE
insert into durable.route (
  scope_key,
  contract_name,
  destination,
  provider_safety,
  idempotency_window
)
select
  declared.scope_key,
  declared.contract,
  declared.destination,
  cast(declared.safety as durable.provider_safety),
  (declared.window_micros * interval '1 microsecond')
from unnest(
  cast(
    :declared_scope_key
    as bigint[]
  ),
  cast(
    :declared_contract
    as text[]
  ),
  cast(
    :declared_destination
    as text[]
  ),
  cast(
    :declared_safety
    as text[]
  ),
  cast(
    :declared_window_micros
    as bigint[]
  )
) with ordinality as declared (
  scope_key,
  contract,
  destination,
  safety,
  window_micros,
  ordinality
)
where (
  (((
    select (
      durable.route.destination = declared.destination
      and durable.route.provider_safety = cast(declared.safety as durable.provider_safety)
      and durable.route.idempotency_window is not distinct from (declared.window_micros * interval '1 microsecond')
    )
    from durable.route
    where (
      durable.route.scope_key = declared.scope_key
      and durable.route.contract_name = declared.contract
    )
  )) is not true)
  and (
    select durable.store.epoch_no
    from durable.store
    where (
      durable.store.store_id = cast(:store_id as uuid)
      and durable.store.active_epoch = cast(:epoch as uuid)
      and durable.store.schema_version >= 3
      and durable.store.min_writer_version <= 3
    )
  ) is not null
)
order by declared.scope_key, declared.contract
on conflict (scope_key, contract_name)
do update
set
  destination = excluded.destination,
  provider_safety = excluded.provider_safety,
  idempotency_window = excluded.idempotency_window,
  changed_at = case
    when (
      durable.route.destination <> excluded.destination
      or durable.route.provider_safety <> excluded.provider_safety
    ) then pg_catalog.clock_timestamp()
    else durable.route.changed_at
  end;
