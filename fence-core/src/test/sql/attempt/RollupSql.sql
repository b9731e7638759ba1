-- RollupSql.PREAMBLE[0]
select
  pg_catalog.set_config('statement_timeout', '3s', true),
  pg_catalog.set_config('synchronous_commit', 'off', true);

-- RollupSql.PREAMBLE[1]
select pg_catalog.pg_advisory_xact_lock_shared(7521414230330205697);

-- RollupSql.RECORD_ATTEMPTS[0]
select durable.record_attempts(
  cast(
    :rollup_contract
    as text[]
  ),
  cast(
    :rollup_kind
    as text[]
  ),
  cast(
    :rollup_code
    as text[]
  ),
  cast(
    :rollup_class
    as text[]
  ),
  cast(
    :rollup_attempts
    as bigint[]
  ),
  cast(
    :rollup_last_age
    as bigint[]
  ),
  cast(
    :rollup_first_age
    as bigint[]
  ),
  cast(
    :rollup_work_id
    as uuid[]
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

-- RollupSql.SAMPLE_BACKLOG[0]
select durable.sample_backlog()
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
