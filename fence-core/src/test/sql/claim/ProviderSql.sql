-- ProviderSql.DECLARE
select durable.declare_providers(manifest := cast(
  :manifest
  as text[]
)) as not_in_effect
where (
  select durable.store.epoch_no
  from durable.store
  where (
    durable.store.store_id = cast(:store_id as uuid)
    and durable.store.active_epoch = cast(:epoch as uuid)
    and durable.store.schema_version >= 3
    and durable.store.min_writer_version <= 3
  )
) is not null;

-- ProviderSql.RECORD_RESPONSES[0]
select durable.record_responses(
  cast(
    :response_scope_key
    as bigint[]
  ),
  cast(
    :response_work_id
    as uuid[]
  ),
  cast(
    :response_generation
    as int[]
  ),
  cast(
    :response_kind
    as text[]
  ),
  cast(
    :response_retry_after
    as bigint[]
  )
)
where (
  select durable.store.epoch_no
  from durable.store
  where (
    durable.store.store_id = cast(:store_id as uuid)
    and durable.store.active_epoch = cast(:epoch as uuid)
    and durable.store.schema_version >= 3
    and durable.store.min_writer_version <= 3
  )
) is not null;
