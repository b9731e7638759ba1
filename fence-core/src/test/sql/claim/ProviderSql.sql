-- ProviderSql.DECLARE[0]: PreambleSql.ENTER
-- ProviderSql.DECLARE[1]: StoreSql.READ
-- ProviderSql.DECLARE[2]
insert into durable.provider (provider)
select :provider
where (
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
) is not null
on conflict
do nothing;

-- ProviderSql.DECLARE[3]
update durable.provider
set
  concurrency = :limit_concurrency,
  rate = :limit_rate,
  period = (:limit_period * interval '1 microsecond'),
  scope_concurrency = :scope_limit_concurrency,
  scope_rate = :scope_limit_rate,
  scope_period = (:scope_limit_period * interval '1 microsecond'),
  failure_threshold = :threshold,
  cooldown = (:cooldown * interval '1 microsecond'),
  account_per_scope = :per_scope
where (
  durable.provider.provider = :provider
  and (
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
  ) is not null
);

-- ProviderSql.DECLARE[4]
insert into durable.provider_contract (contract_name, provider)
select :contract, :provider
where (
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
) is not null
on conflict (contract_name)
do update
set
  provider = :provider;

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
    :response_failed
    as boolean[]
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
    and durable.store.schema_version >= 1
    and durable.store.min_writer_version <= 1
    and durable.store.min_reader_version <= durable.store.min_writer_version
    and durable.store.min_writer_version <= durable.store.schema_version
  )
) is not null;
